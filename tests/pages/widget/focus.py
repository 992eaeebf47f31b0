"""Waits for the widget to settle the focus."""

# A trapped chat tries the focus again in a 50 ms timer, and may drop a key typed just then.
# Timers of one page fire in order, so this one follows it on a busy machine too.
AFTER_SECOND_TRY = "new Promise((resolve) => setTimeout(resolve, 50))"
