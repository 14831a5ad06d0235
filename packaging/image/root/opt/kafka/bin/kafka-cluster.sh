#!/bin/sh
exec /usr/bin/lockstepd kafka-cluster.sh "$@"
