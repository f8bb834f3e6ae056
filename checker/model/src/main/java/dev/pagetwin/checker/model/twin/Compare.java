package dev.pagetwin.checker.model.twin;

import org.apiguardian.api.API;

/** What is compared after each step. */
@API(status = API.Status.MAINTAINED, since = "1.0")
public enum Compare {
    /** Results, states, invariants, hardware event monitors and the implementation's internal consistency. */
    STATE,
    /** Only the return values of operations. */
    RESULTS
}
