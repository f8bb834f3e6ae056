/**
 * The executable specification. It is a named module because only that lets {@code Op} be sealed across its chapters.
 * It is open because the checker prints and compares states by reflection.
 */
open module dev.pagetwin.spec {
    requires static transitive org.apiguardian.api;
    requires transitive org.checkerframework.checker.qual;

    exports dev.pagetwin.spec;
    exports dev.pagetwin.spec.core;
    exports dev.pagetwin.spec.id;
    exports dev.pagetwin.spec.invariant;
    exports dev.pagetwin.spec.memory;
    exports dev.pagetwin.spec.monitor;
    exports dev.pagetwin.spec.op;
    exports dev.pagetwin.spec.op.access;
    exports dev.pagetwin.spec.op.catalog;
    exports dev.pagetwin.spec.op.compound;
    exports dev.pagetwin.spec.op.fork;
    exports dev.pagetwin.spec.op.large;
    exports dev.pagetwin.spec.op.migrate;
    exports dev.pagetwin.spec.op.shmem;
    exports dev.pagetwin.spec.op.swap;
    exports dev.pagetwin.spec.op.tagstorage;
    exports dev.pagetwin.spec.op.vma;
    exports dev.pagetwin.spec.preset;
    exports dev.pagetwin.spec.refinement;
    exports dev.pagetwin.spec.state;
    exports dev.pagetwin.spec.tagstorage;
}
