package dev.pagetwin.spec.state;

import org.apiguardian.api.API;

/** A bounded identifier: a small number with a type and a symbolic name. */
@API(status = API.Status.EXPERIMENTAL, since = "2.1")
public interface Id {
    /** The number, from 0. */
    int index();

    /** The name in counterexample files: {@code A}, {@code v0}, {@code p0}, {@code s0}. */
    default String symbol() {
        return toString();
    }
}
