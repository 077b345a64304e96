# frozen_string_literal: true

require "fileutils"

# Runs site.yml once, at the end of a Vagrant command, if a machine is not installed yet or the user asks for it.
#
# A provisioner alone can't do that: it belongs to one machine, starts while the others still boot, and counts as done
# even if it fails.
class Installation
  PROVISIONER = :site

  class << self
    attr_accessor :current
  end

  # `wanted` has the names of the cluster's machines. The marks in `directory` outlast a failed or interrupted command.
  def initialize(directory, wanted)
    @directory = directory
    @wanted = wanted
    @unfinished = []
    @machines = []
    @half_booted = []
    @is_requested = false
  end

  # Surrounds the action `up`, `reload` or `provision` of one machine. `options` is the action's environment.
  def observe(machine, options)
    is_enabled = provisioning_enabled?(options)
    is_provision = options[:machine_action] == :provision
    @is_requested = true if is_enabled && (is_provision || options[:provision_enabled])
    @unfinished << machine
    is_provision ? yield : observe_start(machine, options[:machine_action]) { yield }
    @unfinished.delete(machine)
    @machines << machine if is_enabled
  end

  def finish
    return unless @unfinished.empty?

    # Vagrant sets the name and the address only during a boot.
    @half_booted.each { |machine| machine.action(:reload, provision_enabled: false) }
    members, outsiders = @machines.partition { |machine| wanted?(machine) }
    outsiders.select { |machine| marked?(machine, :bare) }.each do |machine|
      machine.ui.warn("Not installed: raise PEERS or WORKERS, or set HA=1, so that the cluster has this machine")
    end
    members.each { |machine| unmark(machine, :bare) if installed_by_hand?(machine) }
    due = members.find { |machine| (@is_requested || marked?(machine, :bare)) && running?(machine) }
    install(due) if due
  end

  private

  def provisioning_enabled?(options)
    types = options[:provision_types]
    options[:provision_enabled] != false && (types.nil? || types.include?(:ansible))
  end

  def observe_start(machine, action)
    if action == :up && machine.id.nil?
      FileUtils.mkdir_p(@directory)
      FileUtils.touch([locate_mark(machine, :bare), locate_mark(machine, :booting)])
    end
    is_half_booted = action == :up && marked?(machine, :booting) && running?(machine)
    yield
    is_half_booted ? @half_booted << machine : unmark(machine, :booting)
  end

  def install(machine)
    created = machine.env.active_machines.filter_map do |name, provider|
      machine.env.machine(name, provider) if @wanted.include?(name.to_s)
    end
    running = created.select { |member| running?(member) }
    absent = @wanted - list_names(running)
    if absent.any? && !@is_requested && created.all? { |member| marked?(member, :bare) }
      machine.ui.warn("Not installed yet: a new cluster also needs #{absent.join(', ')}. Run `vagrant up`")
      return
    end
    required = running.select { |member| marked?(member, :bare) }
    FileUtils.touch(required.map { |member| locate_mark(member, :tried) })
    run_playbook(machine, "reach_awaited" => list_names(running), "reach_required" => list_names(required))
    required.product(%i[bare booting tried]) { |member, mark| unmark(member, mark) }
  end

  # The user ran site.yml after `--no-provision`. After a failed run of ours, a service proves nothing.
  def installed_by_hand?(machine)
    marked?(machine, :bare) && !marked?(machine, :tried) && running?(machine) &&
      machine.communicate.test("systemctl is-active --quiet javacluster")
  end

  def run_playbook(machine, variables)
    provisioner = machine.config.vm.provisioners.find { |candidate| candidate.name == PROVISIONER }
    provisioner.config.extra_vars = variables
    machine.action(:provision, provision_types: [PROVISIONER])
  end

  def list_names(machines)
    machines.map { |machine| machine.name.to_s }
  end

  def wanted?(machine)
    @wanted.include?(machine.name.to_s)
  end

  def running?(machine)
    machine.state.id == :running
  end

  def locate_mark(machine, mark)
    File.join(@directory, "#{machine.name}.#{mark}")
  end

  def marked?(machine, mark)
    File.exist?(locate_mark(machine, mark))
  end

  def unmark(machine, mark)
    FileUtils.rm_f(locate_mark(machine, mark))
  end
end
