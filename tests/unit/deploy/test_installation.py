"""When a Vagrant command runs site.yml (scripts/boxes/installation.rb). tests/hosts has real machines."""

import shutil
import subprocess

import pytest

from tests.support.repository import ROOT

pytestmark = [pytest.mark.exhaustive, pytest.mark.skipif(not shutil.which("ruby"), reason="needs ruby")]

# The cluster has the machines a and b.
STAND_IN = """
Provisioner = Struct.new(:name, :extra_vars) { def config = self }
Machine = Struct.new(:name, :id, :is_running, :has_service) do
  %i[env ui config vm communicate].each { |part| define_method(part) { self } }
  def state = Struct.new(:id).new(is_running ? :running : :stopped)
  def provisioners = @provisioners ||= [Provisioner.new(:site)]
  def active_machines = MACHINES.values.select(&:id).map { |machine| [machine.name, :lxc] }
  def machine(name, _provider) = MACHINES[name]
  def test(_command) = has_service
  def warn(_text) = puts("warn #{name}")
  def action(action, _options)
    return puts("reload #{name}") if action == :reload
    puts "site(#{provisioners[0].extra_vars['reach_required'].join})"
    install
    raise IOError if $failure == :playbook
  end
end
MACHINES = Hash.new { |machines, name| machines[name] = Machine.new(name) }
def install = MACHINES.each_value { |machine| machine.has_service = true }
def halt(name) = MACHINES[name].is_running = false
def destroy(name) = MACHINES.delete(name)
def up(names = "ab", failure: nil, **options)
  $failure = failure
  installation = Installation.new("pending", %w[a b])
  begin
    MACHINES.values_at(*names.chars).each do |machine|
      installation.observe(machine, { machine_action: :up, **options }) do
        machine.id = machine.is_running = true
        raise IOError if failure == machine.name
      end
    end
  ensure
    installation.finish
  end
rescue IOError
  puts "failed"
end
"""


@pytest.mark.parametrize(
    ("commands", "events"),
    [
        ("up; up; halt 'a'; up", "site(ab)"),
        ("up; destroy 'a'; up", "site(ab), site(a)"),
        ("up; halt 'b'; destroy 'a'; up 'a'", "site(ab), site(a)"),
        ("up; destroy 'a'; destroy 'b'; up 'ba'", "site(ab), site(ba)"),
        ("up provision_enabled: false; puts 'bare'; up", "bare, site(ab)"),
        ("up provision_enabled: false; install; up 'a', machine_action: :reload; up", ""),
        ("up provision_enabled: true, provision_types: [:shell]", ""),
        ("up; up provision_enabled: true, provision_types: [:ansible]", "site(ab), site()"),
        ("up; up machine_action: :provision", "site(ab), site()"),
        ("up failure: :playbook; up; up", "site(ab), failed, site(ab)"),
        ("up failure: 'b'; up; up", "failed, reload b, site(ab)"),
        ("up 'a'; up 'b'", "warn a, site(ab)"),
        ("up; up 'c'", "site(ab), warn c"),
    ],
)
def test_playbook_runs_once_for_new_machines_and_on_request(tmp_path, commands, events):
    command = [
        "ruby",
        "--disable-gems",
        "-r",
        ROOT / "scripts/boxes/installation.rb",
        "-e",
        STAND_IN,
        "-e",
        commands,
    ]
    output = subprocess.check_output(command, cwd=tmp_path, text=True)
    assert ", ".join(output.splitlines()) == events
