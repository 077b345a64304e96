# frozen_string_literal: true

# Defers Thread#kill until a query of a machine's state has ended. Exceptions, such as that of Ctrl-C, still interrupt it.
#
# After a boot, Vagrant kills the thread that polls the state. A query that is killed while it updates the machine index
# keeps its lock, and each later query of the same command fails.
module StateQuery
  def state
    Thread.handle_interrupt(Exception => :immediate, Object => :never) { super }
  end
end

Vagrant::Machine.prepend(StateQuery)
