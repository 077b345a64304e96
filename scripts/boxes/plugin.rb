# frozen_string_literal: true

require_relative "installation"
require_relative "state_query"

# Connects Installation to Vagrant. Triggers see no options, and those for whole commands are experimental in Vagrant 2.3.
class InstallationPlugin < Vagrant.plugin("2")
  # Middleware around a machine's action.
  class Observer
    def initialize(app, _env)
      @app = app
    end

    def call(env)
      Installation.current.observe(env[:machine], env) { @app.call(env) }
    end
  end

  name "javacluster"

  %i[machine_action_up machine_action_reload machine_action_provision].each do |action|
    action_hook(:observe, action) { |hook| hook.prepend(Observer) }
  end
  action_hook(:install, :environment_unload) { |hook| hook.append(->(_env) { Installation.current&.finish }) }
end
