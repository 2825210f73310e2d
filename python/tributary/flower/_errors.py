"""How the adapter refuses."""

import contextlib
from collections.abc import Iterator

from tributary import _core


class Unsupported(_core.Error):
    """Names what the app or the job asks for and cannot have. The text holds none of a site's data."""


class ErrorReply(_core.Error):
    """The app has replied with an error. Its words may hold data, so a real site does not send them as a refusal."""


class StartOver(BaseException):
    """Ends a simulation that the coordinator cannot take. It passes the `except Exception` of a ServerApp."""


@contextlib.contextmanager
def refusals_of_workers() -> Iterator[None]:
    """A worker's failure arrives as the text of a traceback. A refusal needs only its last line."""
    try:
        yield
    except _core.TrainerError as failure:
        _, found, reason = str(failure).rpartition(f"\n{__name__}.{Unsupported.__name__}: ")
        if not found:
            raise
        raise Unsupported(f"site {failure.site} failed in round {failure.round}: {reason}") from None
