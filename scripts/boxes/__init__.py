"""Builds Vagrant boxes for libvirt and VirtualBox from Debian's cloud images: see docs/operate/vagrant.md.

It uses only the standard library, because it runs on the controller before anything is installed there.
"""
