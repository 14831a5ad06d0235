#!/bin/sh
exec /usr/bin/lockstepd kafka-leader-election.sh "$@"
