<?xml version="1.0"?>
<document type="freeswitch/xml">
<X-PRE-PROCESS cmd="set" data="force_local_ip_v4=127.0.0.1"/>
<X-PRE-PROCESS cmd="set" data="force_local_ip_v6=::1"/>
<X-PRE-PROCESS cmd="set" data="hold_music=tone_stream://%(5000,0,[[.MusicTone]])"/>
<X-PRE-PROCESS cmd="set" data="disable_system_api_commands=true"/>
<X-PRE-PROCESS cmd="set" data="disable_system_app_commands=true"/>
[[define "sip"]]
  <param name="sip-ip" value="127.0.0.1"/><param name="rtp-ip" value="127.0.0.1"/><param name="sip-port" value="[[.]]"/>
  <param name="disable-srv" value="true"/><param name="disable-naptr" value="true"/>
  <param name="context" value="public"/><param name="dialplan" value="XML"/>
  <param name="codec-prefs" value="PCMU"/><param name="rtp-timer-name" value="soft"/>
  <param name="hold-music" value="$${hold_music}"/><param name="enable-timer" value="false"/>
  <param name="track-calls" value="true"/>
[[end]]
<section name="configuration">
  <configuration name="switch.conf"><settings>
    <param name="switchname" value="pbx"/>
    <param name="sessions-per-second" value="200"/>
    <!-- As on FusionPBX. FreeSWITCH uses at most one thread for two cores. -->
    <param name="initial-event-threads" value="8"/>
  </settings></configuration>
  <configuration name="modules.conf"><modules>
    [[range .Modules]]<load module="[[.]]"/>[[end]]
  </modules></configuration>
  <configuration name="logfile.conf"><settings/><profiles><profile name="default"><settings/>
    <mappings><map name="all" value="warning,err,crit,alert"/></mappings>
  </profile></profiles></configuration>
  <configuration name="cdr_csv.conf">
    <settings><param name="default-template" value="drill"/><param name="legs" value="ab"/></settings>
    <templates><template name="drill">[[.CDR]]</template></templates>
  </configuration>
  <configuration name="acl.conf"><network-lists>
    <list name="nodes" default="deny"><node type="allow" cidr="127.0.0.1/32"/></list>
  </network-lists></configuration>
  <configuration name="event_socket.conf"><settings>
    <param name="listen-ip" value="127.0.0.1"/><param name="listen-port" value="[[.ESL]]"/>
    <param name="password" value="[[.Password]]"/><param name="apply-inbound-acl" value="nodes"/>
  </settings></configuration>
  <configuration name="sofia.conf">
    <global_settings><param name="auto-restart" value="false"/></global_settings>
    <profiles>
      <profile name="internal">
        <domains><domain name="all" alias="true" parse="false"/></domains>
        <settings>
          [[template "sip" .Internal]]
          <param name="auth-calls" value="true"/><param name="challenge-realm" value="auto_from"/>
          <param name="multiple-registrations" value="contact"/><param name="manage-presence" value="true"/>
        </settings>
      </profile>
      <profile name="external">
        <gateways>
          [[range $number, $address := .Gateways]]
          <gateway name="[[$number]]">
            <param name="proxy" value="[[$address]]"/><param name="register" value="false"/><param name="caller-id-in-from" value="true"/>
          </gateway>
          [[end]]
        </gateways>
        <settings>[[template "sip" .External]]<param name="auth-calls" value="false"/></settings>
      </profile>
    </profiles>
  </configuration>
  <configuration name="conference.conf"><profiles><profile name="default">
    <param name="rate" value="8000"/><param name="interval" value="20"/><param name="caller-controls" value="none"/>
  </profile></profiles></configuration>
  <configuration name="callcenter.conf"><settings/>
    <queues>
      [[range $queue, $_ := .Queues]]
      <queue name="[[$queue]]@[[$.Domain]]"><param name="strategy" value="longest-idle-agent"/><param name="moh-sound" value="$${hold_music}"/></queue>
      [[end]]
    </queues>
    <agents>
      [[range .Queues]][[range .]]
      <agent name="agent-[[.]]" type="callback" contact="{call_timeout=4,domain_name=[[$.Domain]]}user/[[.]]@[[$.Domain]]"
        status="Available" wrap-up-time="1" reject-delay-time="2" busy-delay-time="2" no-answer-delay-time="2"/>
      [[end]][[end]]
    </agents>
    <tiers>
      [[range $queue, $agents := .Queues]][[range $agents]]<tier agent="agent-[[.]]" queue="[[$queue]]@[[$.Domain]]"/>[[end]][[end]]
    </tiers>
  </configuration>
</section>
<section name="dialplan">
  <context name="public">
    <extension name="neighbour"><condition field="destination_number" expression="^[[.NeighbourPrefix]](1\d{3})$">
      <action application="export" data="domain_name=[[.Neighbour]]"/>
      <action application="set" data="force_transfer_context=[[.Neighbour]]"/>
      <action application="transfer" data="$1 XML [[.Neighbour]]"/>
    </condition></extension>
    <extension name="centre"><condition field="destination_number" expression="^(\d+)$">
      <action application="export" data="domain_name=[[.Domain]]"/>
      <action application="set" data="force_transfer_context=[[.Domain]]"/>
      <action application="transfer" data="$1 XML [[.Domain]]"/>
    </condition></extension>
  </context>
  [[range $domain, $_ := .Users]]
  <context name="[[$domain]]">
    <extension name="common" continue="true"><condition>
      <action application="export" data="domain_name=[[$domain]]"/>
      <action application="set" data="hangup_after_bridge=true"/>
    </condition></extension>
    <extension name="phone"><condition field="destination_number" expression="^(1\d{3})$">
      <action application="hash" data="insert/[[$domain]]/$1/${uuid}"/>
      <action application="bridge" data="user/$1@[[$domain]]"/>
    </condition></extension>
    <extension name="pickup"><condition field="destination_number" expression="^\*8(1\d{3})$">
      <action application="answer"/>
      <action application="intercept" data="${hash(select/[[$domain]]/$1)}"/>
    </condition></extension>
    <extension name="queue"><condition field="destination_number" expression="^(700\d)$">
      <action application="answer"/>
      <action application="callcenter" data="$1@[[$domain]]"/>
    </condition></extension>
    <extension name="group"><condition field="destination_number" expression="^[[$.RingGroup]]$">
      <action application="bridge" data="user/[[$.AbsentDN]]@[[$domain]],user/1020@[[$domain]]"/>
    </condition></extension>
    <extension name="room"><condition field="destination_number" expression="^(8\d{3})$">
      <action application="answer"/>
      <action application="conference" data="$1@[[$domain]]@default"/>
    </condition></extension>
    <extension name="park"><condition field="destination_number" expression="^(70[1-9])$">
      <action application="answer"/>
      <action application="valet_park" data="park@[[$domain]] $1"/>
    </condition></extension>
    <extension name="outside"><condition field="destination_number" expression="^(5550\d{3})$">
      <action application="bridge" data="sofia/gateway/$1/$1"/>
    </condition></extension>
  </context>
  [[end]]
</section>
<section name="directory">
  [[range $domain, $users := .Users]]
  <domain name="[[$domain]]">
    <params>
      <param name="password" value="[[$.Password]]"/>
      <param name="dial-string" value="{absolute_codec_string=PCMU,sip_invite_domain=${dialed_domain},presence_id=${dialed_user}@${dialed_domain}}${sofia_contact(*/${dialed_user}@${dialed_domain})}"/>
    </params>
    <variables><variable name="user_context" value="[[$domain]]"/></variables>
    <users>[[range $users]]<user id="[[.]]"/>[[end]]</users>
  </domain>
  [[end]]
</section>
</document>
