package dev.pagetwin.checker.common.cluster;

import java.io.IOException;

/** The cluster cannot be used as configured. The message is one line. */
public final class ClusterException extends IOException {
    private static final long serialVersionUID = 1L;

    public ClusterException(String message) {
        super(message);
    }
}
