"""Compares the balances with the run's input."""

import json
import os
import sqlite3
import sys
from collections import Counter

expected: Counter[str] = Counter()
with open(os.environ["LOCKSTEP_INPUT"]) as lines:
    for line in lines:
        order = json.loads(json.loads(line)["payload"])
        expected[order["customer"]] += order["cents"]

db = sqlite3.connect(os.environ["LOCKSTEP_RUN_DIR"] + "/shop.db")
balances = dict(db.execute("SELECT customer, cents FROM balances"))
for customer, cents in expected.items():
    if balances.get(customer) != cents:
        sys.exit(f"the balance of {customer} is {balances.get(customer)}, not {cents}")
