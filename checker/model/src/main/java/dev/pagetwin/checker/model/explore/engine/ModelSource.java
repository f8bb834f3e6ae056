package dev.pagetwin.checker.model.explore.engine;

import java.io.Serializable;

/** A serialisable model factory for remote workers. Equal sources create equal models. */
@FunctionalInterface
public interface ModelSource extends Serializable {
    Model model();
}
