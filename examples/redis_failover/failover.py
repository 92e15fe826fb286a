#!/usr/bin/python3 -B
"""Runs failover/hearsay-failover, for scripts and units that know it by this path."""
import runpy
import sys
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "failover"))
runpy.run_module("hearsay_failover")
