#!/bin/sh
case "${1:-}" in
format | random-uuid) exec /usr/bin/lockstepd "$@" ;;
esac
echo "kafka-storage.sh: the command must be format or random-uuid" >&2
exit 1
