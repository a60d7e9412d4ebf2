# Manages the files of a Holdline cluster: see docs/guides/ansible.md.
# The inventory names each host after its node, and holdline/NODE has that node's files.
- name: Configure the nodes
  hosts: holdline
  become: true
  gather_facts: false
  # A file that one node rejects reaches no other.
  serial: 1
  tasks:
    - name: Copy the node's files
      ansible.builtin.copy:
        src: "holdline/{{ inventory_hostname }}/"
        dest: /etc/holdline/
        group: holdline
        mode: "0640"
      diff: false # the files include secrets
      register: files

    - name: Start the node
      ansible.builtin.systemd:
        name: holdline
        enabled: true
        state: started

    # Not a handler: a rejected file must fail every run until it is corrected.
    - name: Reload the node
      ansible.builtin.command: linkd reload
      changed_when: files.changed

- name: Configure the cluster
  hosts: holdline[0]
  become: true
  gather_facts: false
  tasks:
    - name: Apply the switches, DNs and clients
      ansible.builtin.command:
        cmd: linkctl --json apply --yes -
        stdin: "{{ lookup('file', 'cluster.hcl') }}"
      register: applied
      changed_when: (applied.stdout | from_json).changes | length > 0
