"""The decisions of the Vagrantfile, loaded by Ruby with a stand-in for Vagrant that prints every setting."""

import json
import os
import re
import shutil
import subprocess
from pathlib import Path

import pytest

ROOT = Path(__file__).resolve().parents[3]
pytestmark = [pytest.mark.exhaustive, pytest.mark.skipif(not shutil.which("ruby"), reason="needs ruby")]

STAND_IN = """
class Settings
  def method_missing(name, *arguments)
    puts "#{name}#{arguments[0]}" if name.end_with?("=")
    puts "starts #{arguments[0]}" if name == :define && arguments[1][:autostart]
    yield self, self if block_given? && name != :ruby
    self
  end
  def to_ary = nil
end
module Vagrant
  VERSION = "2.4.9"
  class Machine; end
  def self.configure(_) = yield(Settings.new)
  def self.plugin(_) = Class.new { def self.name(*) = nil; def self.action_hook(*) = nil }
  module Util
    module Platform; def self.darwin? = false; end
    module Which; def self.which(_) = nil; end
  end
end
def Gem.win_platform? = ENV.key?("WINDOWS")
"""
# Runs the triggers that precede ACTION, for a container in STATE whose directory is the project.
RUN_TRIGGERS = """
Machine = Struct.new(:name, :provider_name, :id, :state)
Trigger = Struct.new(:machine) { def ruby = yield(nil, machine) }
class Settings
  def before(*actions)
    machine = Machine.new(:gateway, :lxc, Dir.pwd, Struct.new(:id).new(ENV["STATE"].to_sym))
    yield Trigger.new(machine) if actions.include?(ENV["ACTION"].to_sym)
  end
end
"""


def load(project, remembered=None, script="", **variables):
    """Return the output. With `remembered`, the variables in current.yml, the project has a machine."""
    for name in ("scripts/boxes", "inventory/vagrant"):
        shutil.copytree(ROOT / name, project / name, ignore=shutil.ignore_patterns("current.yml"))
    shutil.copy(ROOT / "Vagrantfile", project)
    if remembered is not None:
        (project / "inventory/vagrant/current.yml").write_text(f"machines: {{vars: {remembered}}}")
        (project / ".vagrant/machines/gateway/lxc").mkdir(parents=True)
        (project / ".vagrant/machines/gateway/lxc/id").touch()
    environment = {"PATH": os.environ["PATH"], **variables}
    command = ["ruby", "-e", STAND_IN, "-e", script, "-e", 'load "./Vagrantfile"']
    done = subprocess.run(command, cwd=project, env=environment, capture_output=True, text=True)
    return done.stdout + done.stderr


@pytest.mark.parametrize(
    ("remembered", "variables", "debian"),
    [
        (None, {}, 13),
        (None, {"DEBIAN": "12"}, 12),
        (None, {"JAVACLUSTER_MIRROR": "mirror"}, 12),
        ({"vagrant_peers": 3}, {}, 12),
        ({"vagrant_debian": 13}, {}, 13),
    ],
)
def test_a_new_cluster_gets_debian_13_and_others_keep_their_release(tmp_path, remembered, variables, debian):
    assert load(tmp_path, remembered, **variables).startswith(
        f"insert_key=false\nstarts gateway\nbox=javacluster/debian-{debian}-"
    )


def test_the_release_of_existing_machines_cannot_be_changed(tmp_path):
    assert load(tmp_path, {}, DEBIAN="13") == "the machines have Debian 12: unset DEBIAN\n"


@pytest.mark.parametrize(
    ("remembered", "variables", "added"),
    [(None, {}, []), (None, {"HA": "1"}, ["gateway-2"]), ({"vagrant_ha": True}, {}, ["gateway-2"])],
)
def test_ha_adds_one_gateway(tmp_path, remembered, variables, added):
    lines = load(tmp_path, remembered, **variables).splitlines()
    started = [line.removeprefix("starts ") for line in lines if line.startswith("starts ")]
    assert started == ["gateway", "peer-1", "peer-2", "peer-3", *added]


@pytest.mark.parametrize(
    ("remembered", "variables", "error"),
    [
        (None, {"HA": "yes"}, "HA must be 0 or 1"),
        (None, {"HA": "1", "PEERS": "1"}, "HA=1 needs three peers"),
        ({"vagrant_ha": True}, {"HA": "0"}, "the machines have their jobs in the replicated database"),
    ],
)
def test_unusable_ha_is_refused(tmp_path, remembered, variables, error):
    assert load(tmp_path, remembered, **variables).startswith(error)


@pytest.mark.parametrize(
    ("action", "state", "will_start"),
    [("up", "running", False), ("up", "stopped", True), ("reload", "running", True)],
)
def test_lxc_settings_are_removed_only_before_a_start_that_appends_them(tmp_path, action, state, will_start):
    own = "lxc.uts.name = gateway\n"
    appended = "# VAGRANT-BEGIN\nlxc.net.0.ipv4.address=10.0.3.10/24\n# VAGRANT-END\n"
    (tmp_path / "config").write_text(own + appended)
    output = load(tmp_path, {}, RUN_TRIGGERS, ACTION=action, STATE=state)
    assert "starts gateway" in output
    assert (tmp_path / "config").read_text() == (own if will_start else own + appended)


def test_libvirt_uses_the_system_connection_unless_the_user_names_one(tmp_path):
    assert "qemu_use_session=false" in load(tmp_path / "default")
    named = load(tmp_path / "named", LIBVIRT_DEFAULT_URI="test:///default")
    assert "memory=" in named
    assert "qemu_use_session" not in named


def test_ssh_has_the_keepalives_of_ansible_cfg(tmp_path):
    keepalives = re.findall(r"-o ServerAlive\S+", (ROOT / "ansible.cfg").read_text())
    assert f"raw_ssh_args={json.dumps(keepalives)}" in load(tmp_path)


def test_machines_that_nobody_wants_are_not_defined(tmp_path):
    assert re.findall("container_name=javacluster-(.*)", load(tmp_path, PEERS="1")) == ["gateway", "peer-1"]


def test_windows_is_told_that_ansible_does_not_run_there(tmp_path):
    assert load(tmp_path, WINDOWS="1").startswith("Ansible does not run on Windows")
