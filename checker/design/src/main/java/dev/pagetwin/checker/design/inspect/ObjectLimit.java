package dev.pagetwin.checker.design.inspect;

import dev.pagetwin.checker.design.inspect.graph.ObjectGraph.Place;

/**
 * The number of objects that may remain at one {@link Place} of a design while swap is empty. {@link LeakRule} allows
 * that many for each pair of a process and a swap device, and reports a leak if there are more.
 *
 * @param keepsObjectsOfResidentPages whether the design keeps a page's object after the page is swapped in again. The
 *     limit then applies only while no page is in memory
 * @param appliesAfterFailedTrylock whether the limit still applies once a trylock has failed. Normally it does not,
 *     since the design may then free its objects later. It does if a trial with failing trylocks has leaked
 */
record ObjectLimit(int allowedObjects, boolean keepsObjectsOfResidentPages, boolean appliesAfterFailedTrylock) {
    boolean applies(boolean isAnyPageResident, boolean trylockHasFailed) {
        if (isAnyPageResident && keepsObjectsOfResidentPages) {
            return false;
        }
        return !trylockHasFailed || appliesAfterFailedTrylock;
    }
}
