#!/bin/sh
exec /usr/bin/lockstepd kafka-consumer-groups.sh "$@"
