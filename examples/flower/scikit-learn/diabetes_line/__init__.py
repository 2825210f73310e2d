"""A Flower app with a NumPyClient: a linear regression. It knows nothing of Tributary."""
