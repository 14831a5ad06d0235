#!/bin/sh
# Runs the benchmark with its servers in one new network namespace, and its loads in another. A veth
# pair with an MTU of 1500 joins the two. It needs root.
#
#	cd bench && go build -o /tmp/bench . && ./namespaces.sh /tmp/bench --rows fetch
set -eu
servers=lockstep-servers-$$ loads=lockstep-loads-$$
trap 'ip netns delete $servers; ip netns delete $loads' EXIT
trap 'exit 1' INT TERM
ip netns add $servers
ip netns add $loads
ip link add wire netns $servers type veth peer name wire netns $loads
ip -n $servers address add 192.0.2.1/30 dev wire
ip -n $loads address add 192.0.2.2/30 dev wire
for namespace in $servers $loads; do
	ip netns exec $namespace sysctl -qw net.ipv4.conf.wire.route_localnet=1
	ip -n $namespace link set wire up
done
# The servers listen on 127.0.0.1. The loads have no loopback, and reach that address over the wire.
ip -n $servers link set lo up
ip -n $loads route add 127.0.0.1 via 192.0.2.1
ip netns exec $servers "$@" --load-netns $loads
