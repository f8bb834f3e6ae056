package dev.pagetwin.checker.model.guard;

import org.apiguardian.api.API;

/**
 * The source line at which the code under test has thrown an exception.
 *
 * @param location the file, line and method, as in {@code MyTags.java:31, in swapRestore}. An endless loop has no
 *     method here
 * @param message what has gone wrong, in one line
 * @param inDesign whether the line is in a user's design, and not in pagetwin's reference implementation
 * @param isEndlessLoop whether pagetwin has stopped the design at this line, because it ran too long
 */
@API(status = API.Status.EXPERIMENTAL, since = "4.0")
public record ThrowSite(String location, String message, boolean inDesign, boolean isEndlessLoop) {
    /** The location and the message, in one line. */
    public String text() {
        return location + ": " + message;
    }

    /** Returns a copy with another message. */
    public ThrowSite withMessage(String newMessage) {
        return new ThrowSite(location, newMessage, inDesign, isEndlessLoop);
    }
}
