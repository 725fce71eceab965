"""The version of this source tree. In the wheel of a release, it is that of the release."""

__version__ = "0.11.0.dev0"
