"""A Flower app with the Message API: a network with batch norm reads digits. It knows nothing of Tributary."""
