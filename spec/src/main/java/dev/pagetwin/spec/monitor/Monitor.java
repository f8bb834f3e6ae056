package dev.pagetwin.spec.monitor;

import dev.pagetwin.spec.Checks;
import dev.pagetwin.spec.Machine;
import java.util.List;

/** A named property of the events within one step and of the resulting page tables. */
public interface Monitor {
    /** Every monitor. */
    List<Monitor> ALL = List.of(
            new FlagAfterTags(),
            new BreakBeforeMake(),
            new NoStaleTranslation(),
            new ContpteBlockIsWhole(),
            new ContpteBlockIsAligned(),
            new ContpteBlockIsUniform(),
            new ContpteBlockIsOneFolio(),
            new CachesAreCleanAtChangeOfUse(),
            new TagsAreWrittenInStorage(),
            new NoSleepUnderSpinlock());

    /** The property in one positive sentence. */
    String sentence();

    /**
     * The user-visible effect of a violation, with {@code {0}} and {@code {1}} for its location; empty if there is no
     * immediate effect.
     */
    default String harm() {
        return "";
    }

    /**
     * Reports every time the precondition held, and whether the property did.
     *
     * @param before the state before the step
     * @param events what the step did, in order
     */
    void judge(Machine before, List<HardwareEvent> events, Checks checks);

    /** The name. */
    default String name() {
        return getClass().getSimpleName();
    }
}
