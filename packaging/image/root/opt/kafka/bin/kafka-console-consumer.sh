#!/bin/sh
exec /usr/bin/lockstepd kafka-console-consumer.sh "$@"
