# Manages the files of a Holdline cluster: see docs/guides/changes.md.
# The inventory names each host after its node, edges included, and holdline/NODE has that node's files.

# A dead host drops out here, and fails the run only at its end.
- name: Find the running hosts
  hosts: holdline
  become: true
  gather_facts: false
  tasks:
    - name: List the cluster's members
      ansible.builtin.command: linkctl --json status
      register: status
      check_mode: false
      changed_when: false
      failed_when: false # the node may be stopped

    # A node that misses a secret rotation is cut off at its next connection.
    - name: Check that the inventory has every member
      vars:
        members: "{{ (status.stdout | default('{}', true) | from_json).members | default([]) }}"
        missing: "{{ members | map(attribute='id') | difference(groups.holdline) }}"
      ansible.builtin.assert:
        that: missing | length == 0
        fail_msg: "add {{ missing | join(', ') }} to the inventory"
        quiet: true
      any_errors_fatal: true

    - name: Note the host
      ansible.builtin.group_by:
        key: holdline_running
      changed_when: false

- name: Configure the nodes
  hosts: holdline_running
  become: true
  gather_facts: false
  # A file that one node rejects reaches no other.
  serial: 1
  vars:
    source: "{{ playbook_dir }}/holdline/{{ inventory_hostname }}"
    report: "{{ status.stdout | default('{}', true) | from_json }}"
    connected: >-
      {{ report.clients | default([]) | selectattr('configured') | map(attribute='name')
         | select('in', report.verdict.attached_clients | default([])) | list }}
  tasks:
    - name: List the files that linkd.hcl names
      ansible.builtin.find:
        paths: "{{ source }}"
        excludes: linkd.hcl
        recurse: true
      delegate_to: localhost
      become: false
      register: named

    - name: Note the connected clients
      ansible.builtin.set_fact:
        clients: "{{ connected }}"

    - name: Change the node
      block:
        - name: Copy the node's files
          ansible.builtin.copy:
            src: "{{ source }}/{{ item }}"
            dest: "/etc/holdline/{{ item | dirname }}/"
            group: holdline
            mode: "0640"
            backup: true
            validate: "{{ 'linkd check %s' if item == 'linkd.hcl' else omit }}"
          loop: "{{ named.files | map(attribute='path') | map('relpath', source) | list + ['linkd.hcl'] }}"
          diff: false # the files include secrets
          register: files

        - name: Start the node
          ansible.builtin.systemd:
            name: holdline
            enabled: true
            state: started

        - name: Reload the node
          ansible.builtin.command: linkd reload
          changed_when: files.changed

      rescue:
        - name: Restore the previous files
          ansible.builtin.command:
            argv: [cp, "{{ item.backup_file }}", "{{ item.dest }}"]
          loop: "{{ files.results | selectattr('backup_file', 'defined') | list }}"
          no_log: true

        - name: Stop the run
          ansible.builtin.fail:
            msg: "{{ inventory_hostname }} keeps its previous files"

      always:
        # They can have an old secret. That of a linkd.hcl is not reported, and stays, if validate fails.
        - name: Delete the backups
          ansible.builtin.file:
            path: "{{ item }}"
            state: absent
          loop: "{{ files.results | selectattr('backup_file', 'defined') | map(attribute='backup_file') | list }}"

    # A changed listener disconnects its clients. The next host may serve their HA peers.
    - name: Wait until the clients are back
      ansible.builtin.command: linkctl --json status --clients
      register: status
      when: files.changed and not ansible_check_mode
      until: clients | difference(connected) | length == 0
      retries: 60
      delay: 2
      changed_when: false
      failed_when: false # until decides, because a dead host also gives exit status 5

- name: Configure the cluster
  hosts: holdline_running[0]
  become: true
  gather_facts: false
  tasks:
    - name: Apply the switches, DNs and clients
      ansible.builtin.command:
        cmd: linkctl --json apply {{ '--dry-run' if ansible_check_mode else '--yes' }} -
        stdin: "{{ lookup('file', 'cluster.hcl') }}"
      check_mode: false
      register: applied
      changed_when: applied.rc == 0 and (applied.stdout | from_json).changes | length > 0

    - name: Show the changes
      ansible.builtin.debug:
        msg: "{{ (applied.stdout | from_json).changes }}"
      when: applied.changed
