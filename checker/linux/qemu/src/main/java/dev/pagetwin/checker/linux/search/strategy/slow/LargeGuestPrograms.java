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

/** Builds programs for a guest with enough memory to hibernate or map a gigantic page. Null stands for impossible. */
record LargeGuestPrograms(Capabilities kernel, ValidStartStates validStartStates) {
    @Nullable
    Program withHibernation(StartState state, Call hibernate) {
        return programInLargerGuest(new State(state), setup -> setup.with(Arg.RAM, "large"), List.of(hibernate));
    }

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

    /** Null if one of {@code furtherCalls} is impossible. */
    private @Nullable Program programInLargerGuest(State state, Function<Call, Call> resize, List<Call> furtherCalls) {
        AddressSpace small = AddressSpace.of(kernel, state);
        if (small == null) {
            return null;
        }
        Call largerSetup = resize.apply(small.program().setup());
        AddressSpace large = small.rebuiltWith(
                largerSetup, small.programFollowedBy(furtherCalls).calls());
        return large == null ? null : large.programFollowedBy(large.readBackCalls());
    }
}
