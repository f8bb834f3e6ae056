package dev.pagetwin.checker.linux.search.strategy.slow;

import dev.pagetwin.checker.linux.guest.calls.Capabilities;
import dev.pagetwin.checker.linux.search.state.AddressSpace;
import dev.pagetwin.checker.linux.search.state.Dimension;
import dev.pagetwin.checker.linux.search.state.StartState;
import dev.pagetwin.checker.linux.search.state.State;
import dev.pagetwin.checker.linux.search.state.ValidStartStates;
import dev.pagetwin.checker.litmus.syscall.Arg;
import dev.pagetwin.checker.litmus.syscall.Call;
import dev.pagetwin.checker.litmus.syscall.Program;
import java.util.List;
import java.util.function.Function;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Turns states of the search into programs for a guest with more memory, in which a program can hibernate or map a
 * gigantic page.
 */
record LargeGuestPrograms(Capabilities kernel, ValidStartStates validStartStates) {
    /** Returns a program that builds a state, makes a hibernate call and reads the pages back. Null if impossible. */
    @Nullable
    Program withHibernation(StartState state, Call hibernate) {
        return programInLargerGuest(new State(state), setup -> setup.with(Arg.RAM, "large"), List.of(hibernate));
    }

    /** Returns the program of a state, with its folio replaced by one gigantic page. Null if that is impossible. */
    @Nullable
    Program withGiganticPage(State state) {
        StartState singlePage =
                validStartStates.nearestWith(state.start(), List.of(Dimension.value("folio=hugetlb-pmd")));
        if (singlePage == null) {
            return null;
        }
        // The state now has one PMD-sized hugetlb page. The largest hugetlb order turns that into a gigantic page.
        return programInLargerGuest(
                new State(singlePage, state.moves()),
                setup -> setup.with(Arg.RAM, "gigantic").with(Arg.HUGETLB, Arg.HUGETLB.max()),
                /* furtherCalls= */ List.of());
    }

    /**
     * Returns a program for a larger guest. It builds a state, makes the calls in {@code furtherCalls}, and reads the
     * pages back. Returns null if one of these calls is impossible.
     *
     * @param resize changes the program's setup call so that it asks for a larger guest
     */
    private @Nullable Program programInLargerGuest(State state, Function<Call, Call> resize, List<Call> furtherCalls) {
        AddressSpace small = AddressSpace.of(kernel, state);
        if (small == null) {
            return null;
        }
        Call largerSetup = resize.apply(small.program().setup());
        // An AddressSpace models the effect of calls. Model the same calls again, after the new setup call.
        AddressSpace large = small.rebuiltWith(
                largerSetup, small.programFollowedBy(furtherCalls).calls());
        return large == null ? null : large.programFollowedBy(large.readBackCalls());
    }
}
