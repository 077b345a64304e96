# frozen_string_literal: true

# `vagrant up` makes the machines of inventory/vagrant/hosts.yml and has Ansible bring up the cluster on them.
# PEERS=5 vagrant up makes more of them; what was asked for is remembered until `vagrant destroy` or another number.
# HA=1 adds a second gateway, a virtual address, and a replicated database on the first three peers.
# docs/operate/vagrant.md describes the providers and where their boxes come from.

OLDEST_VAGRANT = "2.3.4"
if Gem::Version.new(Vagrant::VERSION) < Gem::Version.new(OLDEST_VAGRANT)
  abort "Vagrant #{Vagrant::VERSION} is too old: install #{OLDEST_VAGRANT} or newer"
end

if Gem.win_platform?
  abort "Ansible does not run on Windows: use `make up` in WSL 2, or Docker Desktop (docs/operate/hosts.md)"
end

require "fileutils"
require "yaml"
require_relative "scripts/boxes/boxes"
require_relative "scripts/boxes/plugin"

INVENTORY = File.join(__dir__, "inventory", "vagrant")
CURRENT = File.join(INVENTORY, "current.yml")
LISTED = YAML.load_file(File.join(INVENTORY, "hosts.yml"))["machines"]
REMEMBERED = File.exist?(CURRENT) ? YAML.load_file(CURRENT).dig("machines", "vars") || {} : {}
PEERS = (ENV["PEERS"] || REMEMBERED["vagrant_peers"] || 3).to_i
WORKERS = (ENV["WORKERS"] || REMEMBERED["vagrant_workers"] || 0).to_i
HA = ENV.key?("HA") ? ENV["HA"] == "1" : REMEMBERED["vagrant_ha"] == true
# Otherwise commands for all machines would ask another provider about those that do not exist.
ENV["VAGRANT_DEFAULT_PROVIDER"] ||= REMEMBERED["vagrant_provider"]
# Vagrant passes Ansible the deprecated option --inventory-file, which no user can change.
ENV["ANSIBLE_DEPRECATION_WARNINGS"] ||= "false"
WANTED = LISTED["hosts"].select do |_, machine|
  number = machine["number"]
  { "gateway" => number == 10 || HA, "peer" => number - 10 <= PEERS, "worker" => number - 20 <= WORKERS }[machine["kind"]]
end
CPUS = 1
# A node with one slot needs 1.6 GiB, and its service gets nine tenths of the machine's memory (docs/operate/sizing.md).
# PostgreSQL, Patroni and etcd get 512 MiB more.
MEMORY_MIB = { "gateway" => 1024, "peer" => HA ? 2560 : 2048, "worker" => 2048 }.freeze
# UEFI, by which Debian's arm64 image boots: where Debian and Fedora have it.
ARM_FIRMWARE = %w[/usr/share/AAVMF/AAVMF_CODE.fd /usr/share/edk2/aarch64/QEMU_EFI-pflash.raw].find { |path| File.exist?(path) }
ANSIBLE_PLAYBOOK = Boxes.find_tool("ansible-playbook")
STATE = ENV["VAGRANT_DOTFILE_PATH"] || File.join(__dir__, ".vagrant")
EXISTING = Dir.glob("machines/*/*/id", base: STATE).map { |path| path.split("/")[1] }
# A cluster keeps its release, and so its JDK. Earlier Vagrantfiles recorded none, and used Debian 12, which is also
# what the user's own mirror, image or box is taken to have.
HAS_MACHINES = EXISTING.any?
HAS_OWN_SOURCE = !(Boxes::MIRROR + Boxes::OWN_IMAGE + Boxes::OWN_BOX).empty?
KEPT_DEBIAN = REMEMBERED["vagrant_debian"] || (12 if HAS_MACHINES)
DEBIAN = (ENV["DEBIAN"] || KEPT_DEBIAN || (HAS_OWN_SOURCE ? 12 : 13)).to_i
LXC_PREFIX = ENV["HOSTS_MACHINE_PREFIX"] || "javacluster" # tests/hosts/run tells its machines by their names

abort "PEERS must be from 1 to 7, WORKERS from 0 to 2" unless (1..7).cover?(PEERS) && (0..2).cover?(WORKERS)
abort "HA must be 0 or 1" unless [nil, "0", "1"].include?(ENV["HA"])
abort "HA=1 needs three peers: set PEERS=3 or more" if HA && PEERS < 3
abort "the machines have their jobs in the replicated database: unset HA" if HAS_MACHINES && REMEMBERED["vagrant_ha"] && !HA
abort "DEBIAN must be 12 or 13" unless [12, 13].include?(DEBIAN)
abort "the machines have Debian #{KEPT_DEBIAN}: unset DEBIAN" if HAS_MACHINES && DEBIAN != KEPT_DEBIAN
abort "set JAVACLUSTER_BOX or JAVACLUSTER_IMAGE, not both" unless Boxes::OWN_BOX.empty? || Boxes::OWN_IMAGE.empty?

# The provider is known only now; Ansible, run by hand later, must find the same machines.
def remember(provider)
  vars = { "vagrant_provider" => provider, "vagrant_peers" => PEERS, "vagrant_workers" => WORKERS, "vagrant_debian" => DEBIAN }
  vars["vagrant_ha"] = true if HA
  text = "---\n# Written by the Vagrantfile.\n" + { "machines" => { "vars" => vars } }.to_yaml.delete_prefix("---\n")
  File.write(CURRENT, text) unless File.exist?(CURRENT) && File.read(CURRENT) == text
end

def debian(name)
  LISTED["hosts"][name]["debian"] || DEBIAN
end

# The machines come up in parallel; the first one does what all of them need.
def exclusively
  FileUtils.mkdir_p(STATE)
  File.open(File.join(STATE, "lock"), "w") do |file|
    file.flock(File::LOCK_EX)
    yield
  end
end

def created?(name, provider)
  File.exist?(File.join(STATE, "machines", name, provider.to_s, "id"))
end

def check_controller(provider)
  providers = LISTED["vars"]["networks"].keys
  unless providers.include?(provider.to_s)
    raise Boxes::Error, "the provider #{provider} is not supported: pass --provider with one of #{providers.join(', ')}"
  end
  unless ANSIBLE_PLAYBOOK || ARGV.include?("--no-provision")
    raise Boxes::Error, "ansible-playbook is missing: install it with `make ansible`"
  end
  return unless provider == :libvirt && Boxes.architecture == "arm64" && ARM_FIRMWARE.nil?

  raise Boxes::Error, "UEFI firmware is missing: install the package qemu-efi-aarch64 (Debian, Ubuntu) or edk2-aarch64 (Fedora)"
end

# The boxes of all new machines are built before the first one is created, so a failure interrupts no creation.
def prepare_new_machine(machine)
  provider = machine.provider_name
  check_controller(provider)
  remove_half_imported_container(machine)
  return unless Boxes::OWN_BOX.empty?

  others = WANTED.keys.reject { |name| created?(name, provider) }
  others.map { |name| debian(name) }.uniq.each { |release| Boxes.provide(machine.env, provider, release, machine.ui) }
  machine.box = Boxes.provide(machine.env, provider, debian(machine.name.to_s), machine.ui)
end

# vagrant-lxc can't start a machine twice: run by root, it appends its settings to the container's configuration
# each time, and the second start then fails. The settings include the address, so call this only before a start.
def remove_appended_lxc_settings(machine)
  return unless machine.provider_name == :lxc && machine.id

  config = File.expand_path(File.join(machine.id, "config"), "/var/lib/lxc")
  return unless File.writable?(config)

  File.write(config, File.read(config).gsub(/^# VAGRANT-BEGIN$.*^# VAGRANT-END\n/m, ""))
end

# After Ctrl-C during an import, vagrant-lxc neither knows the container nor replaces it. Another checkout's container
# may have the same name, so only one that has never booted is removed: systemd writes the id at the first boot.
def remove_half_imported_container(machine)
  return unless machine.provider_name == :lxc

  name = "#{LXC_PREFIX}-#{machine.name}"
  directory = File.join("/var/lib/lxc", name)
  config = File.join(directory, "config")
  return unless File.writable?(config)
  return if File.size?(File.join(directory, "rootfs/etc/machine-id")) || File.read(config).include?("# VAGRANT-BEGIN")

  system("lxc-destroy", "--quiet", "--name", name)
end

# vagrant-libvirt's defaults are those of a PC.
def configure_arm(libvirt, name)
  libvirt.machine_arch = "aarch64"
  libvirt.machine_type = "virt"
  libvirt.cpu_mode = "host-passthrough"
  libvirt.features = ["acpi"]
  libvirt.inputs = []
  libvirt.graphics_type = "none"
  return unless ARM_FIRMWARE

  libvirt.loader = ARM_FIRMWARE
  libvirt.nvram = "/var/lib/libvirt/qemu/nvram/#{File.basename(__dir__)}_#{name}.fd"
end

def define(config, name, number, memory_mib)
  wanted = WANTED.key?(name)
  # Commands for all machines would ask the provider about each of the others.
  return unless wanted || EXISTING.include?(name) || ARGV.include?(name)

  config.vm.define name, autostart: wanted do |node|
    # Not in a provider's override, which would hide the box that an existing machine was created from.
    Boxes.configure(node.vm, nil, debian(name))
    node.vm.provider :virtualbox do |virtualbox, override|
      virtualbox.linked_clone = true
      virtualbox.cpus = CPUS
      virtualbox.memory = memory_mib
      if Boxes.architecture == "amd64"
        # The image's console is the serial port. Without one, the kernel panics while the disk grows at the first boot.
        virtualbox.customize ["modifyvm", :id, "--uart1", "0x3F8", "4", "--uartmode1", "file", File::NULL]
      end
      override.vm.hostname = name
      override.vm.network :private_network, ip: "#{LISTED['vars']['networks']['virtualbox']}.#{number}"
    end
    node.vm.provider :libvirt do |libvirt, override|
      # Fedora's default, qemu:///session, can't create the private network. Any value would hide LIBVIRT_DEFAULT_URI.
      libvirt.qemu_use_session = false if ENV["LIBVIRT_DEFAULT_URI"].to_s.empty?
      libvirt.cpus = CPUS
      libvirt.memory = memory_mib
      configure_arm(libvirt, name) if Boxes.architecture == "arm64"
      override.vm.hostname = name
      override.vm.network :private_network, ip: "#{LISTED['vars']['networks']['libvirt']}.#{number}"
    end
    node.vm.provider :lxc do |lxc, override|
      network = LISTED["vars"]["networks"]["lxc"]
      Boxes.configure(override.vm, :lxc, debian(name))
      override.vm.network :forwarded_port, guest: 22, host: 2222, id: "ssh", disabled: true
      lxc.container_name = "#{LXC_PREFIX}-#{name}"
      lxc.ssh_ip_addr = "#{network}.#{number}"
      lxc.tmpfs_mount_size = "256M"
      # Containers share the controller's kernel, and their systemd would change its settings. `mixed` lets them write
      # only those of their own network. The empty value discards the mounts of earlier boxes.
      lxc.customize "mount.auto", ""
      lxc.customize "mount.auto", "proc:mixed sys:mixed cgroup:rw"
      lxc.customize "net.0.ipv4.address", "#{network}.#{number}/24"
      lxc.customize "net.0.ipv4.gateway", "#{network}.1"
      lxc.customize "net.0.hwaddr", format("00:16:3e:00:03:%02x", number)
    end
    # scripts/boxes/installation.rb runs it, once for all machines.
    node.vm.provision Installation::PROVISIONER, type: :ansible, run: "never" do |ansible|
      ansible.playbook_command = ANSIBLE_PLAYBOOK if ANSIBLE_PLAYBOOK
      ansible.playbook = "site.yml"
      ansible.inventory_path = INVENTORY
      ansible.limit = "all"
      ansible.compatibility_mode = "2.0"
      # Vagrant's arguments replace `ssh_args` of ansible.cfg.
      ansible.raw_ssh_args = ["-o ServerAliveInterval=5", "-o ServerAliveCountMax=4"]
    end
  end
end

Installation.current ||= Installation.new(File.join(STATE, "pending"), WANTED.keys)

Vagrant.configure("2") do |config|
  config.ssh.insert_key = false
  config.vm.synced_folder ".", "/vagrant", disabled: true
  config.trigger.before :up, :reload do |trigger|
    trigger.ruby do |_, machine|
      exclusively do
        prepare_new_machine(machine) unless machine.id
        remember(machine.provider_name.to_s)
      rescue Boxes::Error => e
        # An exception would be printed for each machine, inside Vagrant's own text, and each would retry the build.
        $stderr.puts e.message # Vagrant silences `warn`
        exit!(1)
      end
    end
  end
  config.trigger.before :up do |trigger|
    trigger.ruby { |_, machine| remove_appended_lxc_settings(machine) unless machine.state.id == :running }
  end
  config.trigger.before :reload do |trigger|
    trigger.ruby { |_, machine| remove_appended_lxc_settings(machine) }
  end
  config.trigger.after :destroy do |trigger|
    # With the record of its nodes, site.yml would take the next cluster for one that has lost its store.
    records = [CURRENT, File.join(INVENTORY, "secrets", "nodes.yml")]
    trigger.ruby { |_, _| FileUtils.rm_f(records) if Dir.glob("machines/*/*/id", base: STATE).empty? }
  end
  LISTED["hosts"].each { |name, machine| define(config, name, machine["number"], MEMORY_MIB.fetch(machine["kind"])) }
end
