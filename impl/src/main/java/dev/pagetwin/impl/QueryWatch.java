package dev.pagetwin.impl;

/** Surrounds each call that {@link KernelView} makes to the design, which must not change it. */
public interface QueryWatch {
    QueryWatch NONE = new QueryWatch() {};

    default void before() {}

    default void after(String method) {}
}
