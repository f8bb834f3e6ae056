package dev.pagetwin.checker.design;

import dev.pagetwin.checker.design.inspect.Inspector;
import dev.pagetwin.checker.model.code.DesignScope;
import dev.pagetwin.checker.model.guard.Watchdog;
import dev.pagetwin.checker.model.twin.Design;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Supplier;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Says what the runs have left untested in a user's design (the implementation under test). Most answers are about
 * leaks, and come from the {@link Inspector}, which watches the design's fields.
 */
final class UserScope implements DesignScope {
    private final DesignTraits traits;
    private final Inspector inspector;
    private final Supplier<Design> failingOnLeftovers;

    UserScope(DesignTraits traits, Inspector inspector, Supplier<Design> failingOnLeftovers) {
        this.failingOnLeftovers = failingOnLeftovers;
        this.traits = traits;
        this.inspector = inspector;
    }

    /** The names of the design's {@code @Sometimes} methods: conditions that its author expects a run to reach. */
    @Override
    public List<String> conditionsToReach() {
        return inspector.conditionsToReach();
    }

    /** The notes to print with a PASS, such as where leaks were looked for. */
    @Override
    public List<String> notes() {
        return inspector.notes();
    }

    /** The remarks that the report of a PASS prints under "not tested". They do not change the verdict. */
    @Override
    public List<String> minorUntestedParts() {
        return inspector.declaredFields();
    }

    /** The parts of the design that were not tested, and that turn a PASS into INCONCLUSIVE. */
    @Override
    public List<String> untestedParts() {
        List<String> untested = new ArrayList<>(inspector.untestedParts());
        // A design that "scrubs" zeroes the tags of every page that the kernel zeroes.
        if (traits.scrubs() && traits.hasTagStorageHooks()) {
            untested.add("the hooks for tag storage never run, since scrubs() needs tag storage for every page");
        }
        return untested;
    }

    /** Advice on how to get the {@link #untestedParts} tested. */
    @Override
    public List<String> adviceForUntestedParts() {
        if (inspector.fieldsWithLeftovers().isEmpty()) {
            return List.of();
        }
        List<String> lines = new ArrayList<>(Watchdog.watch(() -> LeftoverRun.describe(failingOnLeftovers.get())));
        lines.addAll(inspector.linesToAdd());
        return lines;
    }

    @Override
    public @Nullable String fieldWithMostValues() {
        return inspector.fieldWithMostValues();
    }
}
