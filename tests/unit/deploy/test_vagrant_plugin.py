"""scripts/boxes/plugin.rb in the real Vagrant, without a provider."""

import os
import shutil
import subprocess

import pytest

from tests.support.repository import ROOT

pytestmark = [pytest.mark.exhaustive, pytest.mark.skipif(not shutil.which("vagrant"), reason="needs vagrant")]

# The first query pauses while it has locked the machine's entry in the index.
KILLED_QUERY = """
require ENV["PLUGIN"]

index = Vagrant::MachineIndex.new(Pathname.pwd)
entry = Vagrant::MachineIndex::Entry.new
entry.name = "peer-1"
entry.provider = "lxc"
entry.vagrantfile_path = Pathname.pwd
entry = index.set(entry)
index.release(entry)

state = Vagrant::MachineState.new(:running, "running", "running")
machine = Vagrant::Machine.allocate
machine.instance_variable_set(:@provider, Struct.new(:state).new(state))
machine.instance_variable_set(:@env, Struct.new(:machine_index).new(index))
machine.instance_variable_set(:@state_mutex, Mutex.new)
machine.define_singleton_method(:index_uuid) { entry.id }

paused = Queue.new
resumed = Queue.new
index.define_singleton_method(:set) do |changed|
  paused.close
  resumed.pop
  super(changed)
end
poller = Thread.new { loop { machine.state } }
paused.pop
poller.kill
resumed.close
poller.join
File.write("state", machine.state.id)
exit!(0)
"""


def test_killed_state_query_leaves_the_machine_unlocked(tmp_path):
    (tmp_path / "Vagrantfile").write_text(KILLED_QUERY)
    environment = {
        "PATH": os.environ["PATH"],
        "HOME": str(tmp_path),
        "LC_ALL": "C.UTF-8",
        "PLUGIN": str(ROOT / "scripts/boxes/plugin.rb"),
        "VAGRANT_CHECKPOINT_DISABLE": "1",
    }
    subprocess.run(["vagrant", "validate"], cwd=tmp_path, env=environment, check=True, timeout=120)
    assert (tmp_path / "state").read_text() == "running"
