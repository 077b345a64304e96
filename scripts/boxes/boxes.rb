# frozen_string_literal: true

require "digest"
require "fileutils"

# Chooses each machine's box, and builds it on first use. No box comes from a registry: see docs/operate/vagrant.md.
module Boxes
  # Its message is one line with the remedy.
  class Error < StandardError; end

  ROOT = File.expand_path("../..", __dir__)
  OWN_BOX, OWN_IMAGE, MIRROR, SHA512 = %w[BOX IMAGE MIRROR SHA512].map { |name| ENV["JAVACLUSTER_#{name}"].to_s }
  KEPT_IN = ENV["HOSTS_BOXES"]

  module_function

  # The hardware's: under Rosetta, Ruby and uname report x86_64 on an Arm Mac.
  def architecture
    @architecture ||=
      if Vagrant::Util::Platform.darwin?
        `/usr/sbin/sysctl -n hw.optional.arm64 2>/dev/null`.strip == "1" ? "arm64" : "amd64"
      else
        cpu = RbConfig::CONFIG["host_cpu"]
        { "x86_64" => "amd64", "x64" => "amd64", "aarch64" => "arm64" }.fetch(cpu, cpu)
      end
  end

  def own_box_file?
    OWN_BOX.include?("://") || OWN_BOX.end_with?(".box")
  end

  # A box from the user's file is named after it, so that another file gives another box.
  def name_for(provider, debian)
    return OWN_BOX unless OWN_BOX.empty? || own_box_file?
    return "javacluster/own-#{Digest::SHA256.hexdigest(OWN_BOX + OWN_IMAGE + SHA512)[0, 12]}" unless (OWN_BOX + OWN_IMAGE).empty?

    provider == :lxc ? "javacluster/lxc-#{debian}" : "javacluster/debian-#{debian}-#{architecture}"
  end

  def configure(vm, provider, debian)
    vm.box = name_for(provider, debian)
    if OWN_BOX.empty?
      # Without either, Vagrant would ask the registry: for a box of this name, or for updates of an old one.
      vm.box_url = "file://#{File.join(__dir__, 'built-by-vagrant-up.box')}"
      vm.box_check_update = false
    elsif own_box_file?
      vm.box_url = OWN_BOX
      vm.box_download_checksum = SHA512 unless SHA512.empty?
      vm.box_download_checksum_type = "sha512" unless SHA512.empty?
    end
  end

  # Returns the box from Vagrant's collection, into which it is built if necessary.
  def provide(env, provider, debian, ui)
    name = name_for(provider, debian)
    found = env.boxes.find(name, provider, ">= 0")
    return found if found

    file = File.join(KEPT_IN || env.tmp_path, "#{name.tr('/', '-')}#{"-#{provider}" unless provider == :lxc}.box")
    FileUtils.mkdir_p(File.dirname(file))
    begin
      build(file, provider, debian, ui) unless KEPT_IN && File.exist?(file)
      ui.info("Adding the box #{name}")
      # libvirt names its copy after the version, so a rebuilt box needs a new one.
      env.boxes.add(file, name, Time.now.to_i.to_s, providers: provider)
    rescue Vagrant::Errors::BoxUnpackageFailure
      raise Error, "Vagrant can't unpack #{file}: check the free space in #{env.home_path}"
    ensure
      FileUtils.rm_f(file) unless KEPT_IN
    end
  end

  def build(file, provider, debian, ui)
    ui.info("Building a box of Debian #{debian} from its packages") if provider == :lxc
    command = build_command(file, provider, debian.to_s)
    result = Vagrant::Util::Subprocess.execute(*command, notify: [:stdout], workdir: ROOT) do |_, text|
      text.each_line { |line| ui.info(line.chomp) unless line.strip.empty? }
    end
    return if result.exit_code.zero?

    raise Error, result.stderr.lines.last&.strip || "the box builder was killed: run `vagrant up` again"
  end

  def build_command(file, provider, debian)
    file = File.expand_path(file)
    key = Vagrant.source_root.join("keys", "vagrant.pub").to_s
    if provider == :lxc
      raise Error, "containers can't boot a disk image: unset JAVACLUSTER_IMAGE" unless OWN_IMAGE.empty?

      return [File.join(__dir__, "build-lxc"), file, debian, key]
    end
    unless %w[amd64 arm64].include?(architecture)
      raise Error, "no box is built for #{architecture}: set JAVACLUSTER_BOX to a box of your own"
    end

    python = find_tool("python3")
    raise Error, "python3 is missing: install Python 3.11 or newer" unless python

    [python, "-m", "scripts.boxes", file, "--provider=#{provider}", "--architecture=#{architecture}", "--public-key=#{key}",
     "--debian=#{debian}", "--mirror=#{absolute(MIRROR)}", "--image=#{absolute(OWN_IMAGE)}", "--sha512=#{SHA512}"]
  end

  def absolute(source)
    source.empty? || source.include?("://") ? source : File.expand_path(source)
  end

  # The tool of the checkout's virtual environment, or else the one on the PATH.
  def find_tool(name)
    own = File.join(ROOT, ".venv", "bin", name)
    File.executable?(own) ? own : Vagrant::Util::Which.which(name)
  end
end
