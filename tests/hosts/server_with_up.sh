# shellcheck shell=sh disable=SC1090,SC2016,SC2094,SC2154 # typed into a login shell, which has NAME and TLS
# Makes a server of the kind that playbooks/move_server.yml takes over, from a wheel in the home directory.

sudo apt-get update
sudo apt-get install -y --no-install-recommends caddy python3-venv tzdata default-jdk-headless bubblewrap libseccomp2 \
  junit4 junit5 libassertj-core-java libhamcrest-java libmockito-java libjavatuples-java libgoogle-gson-java \
  libfontconfig1 libfreetype6 libharfbuzz0b fonts-dejavu-core fonts-liberation fonts-crosextra-carlito fonts-symbola
python3 -m venv ~/javacluster
~/javacluster/bin/pip install ./javacluster-*.whl
echo 'export PATH=~/javacluster/bin:$PATH JAVACLUSTER_TOKEN_FILE=~/token' >> ~/.profile
. ~/.profile

(umask 077; javacluster keys token class > token)
javacluster up --peers 1 --set gateway.tokens_file="$HOME/tokens.yml" \
  --set gateway.public_url="https://$NAME" --set 'gateway.trusted_proxies=[127.0.0.1]'
javacluster down

sudo tee /etc/systemd/system/javacluster.service > /dev/null <<END
[Service]
User=$USER
WorkingDirectory=~
ExecStart=/bin/sh -c 'while sleep 30; do javacluster/bin/javacluster start > /dev/null; done'
ExecStartPost=$HOME/javacluster/bin/javacluster up
ExecReload=$HOME/javacluster/bin/javacluster kill --signal HUP 0
ExecStop=$HOME/javacluster/bin/javacluster down
Restart=on-failure
RestartSec=30
TimeoutSec=600
NoNewPrivileges=yes
OOMPolicy=continue
TasksMax=32768

[Install]
WantedBy=multi-user.target
END
sudo systemctl enable --now javacluster

sudo tee /etc/caddy/Caddyfile > /dev/null <<END
$NAME {
    tls $TLS
    respond /metrics* 404
    reverse_proxy 127.0.0.1:8888
}
END
sudo systemctl reload caddy

sudo tee /etc/systemd/system/javacluster-backup.service > /dev/null <<END
[Service]
Type=oneshot
User=$USER
WorkingDirectory=~
UMask=0077
ExecStart=/bin/sh -c 'mkdir -p backups && javacluster/bin/javacluster backup --force backups/\$\$(date +%%a).sqlite'
END
sudo tee /etc/systemd/system/javacluster-backup.timer > /dev/null <<END
[Timer]
OnCalendar=03:30
Persistent=true

[Install]
WantedBy=timers.target
END
sudo systemctl enable --now javacluster-backup.timer
sudo systemctl start javacluster-backup
