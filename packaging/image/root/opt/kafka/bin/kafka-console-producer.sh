#!/bin/sh
exec /usr/bin/lockstepd kafka-console-producer.sh "$@"
