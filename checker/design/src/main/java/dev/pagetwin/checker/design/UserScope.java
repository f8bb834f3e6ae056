package dev.pagetwin.checker.design;

import dev.pagetwin.checker.design.inspect.Inspector;
import dev.pagetwin.checker.model.code.DesignScope;
import dev.pagetwin.checker.model.guard.Watchdog;
import dev.pagetwin.checker.model.twin.Design;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Supplier;
import org.checkerframework.checker.nullness.qual.Nullable;

final class UserScope implements DesignScope {
    private final DesignTraits traits;
    private final Inspector inspector;
    private final Supplier<Design> failingOnLeftovers;

    UserScope(DesignTraits traits, Inspector inspector, Supplier<Design> failingOnLeftovers) {
        this.failingOnLeftovers = failingOnLeftovers;
        this.traits = traits;
        this.inspector = inspector;
    }

    @Override
    public List<String> conditionsToReach() {
        return inspector.conditionsToReach();
    }

    @Override
    public List<String> notes() {
        return inspector.notes();
    }

    @Override
    public List<String> minorUntestedParts() {
        return inspector.declaredFields();
    }

    @Override
    public List<String> untestedParts() {
        List<String> untested = new ArrayList<>(inspector.untestedParts());
        if (traits.scrubs() && traits.hasTagStorageHooks()) {
            untested.add("the hooks for tag storage never run, since scrubs() needs tag storage for every page");
        }
        return untested;
    }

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
