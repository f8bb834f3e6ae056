package dev.pagetwin.checker.jqwik;

import dev.pagetwin.checker.model.bug.SeededBugs;
import dev.pagetwin.checker.model.guard.Watchdog;
import dev.pagetwin.checker.model.twin.Twin;
import net.jqwik.api.Arbitrary;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.PropertyDefaults;
import net.jqwik.api.Provide;
import net.jqwik.api.ShrinkingMode;
import net.jqwik.api.state.ActionChain;

/**
 * Stateful property tests of the reference implementation. jqwik draws chains of {@link MmActions} and
 * {@link RangeActions}, and a {@link Twin} runs each step on both the specification and the implementation, compares
 * them, and checks the invariants. The reference passes. For three seeded bugs, the same chains fail, and jqwik shrinks
 * them. Those seeds are fixed only so that the shrunk chains can be shown here.
 *
 * <p>In the chains, A is a process, v0 a virtual page and p0 a page frame. An action that begins with "step" does not
 * finish its call.
 */
@PropertyDefaults(shrinking = ShrinkingMode.FULL)
class ImplementationTest {
    @Property
    void followsTheSpecification(@ForAll("reference") ActionChain<Twin> chain) {
        // The watchdog makes a failure of an endless loop in the reference. A user's design needs none.
        Watchdog.watch(chain::run);
    }

    @Property(tries = ImplementationChains.TRIES_OF_OTHER_DESIGNS)
    void otherDesignsFollowTheSpecification(@ForAll("otherDesigns") ActionChain<Twin> chain) {
        Watchdog.watch(chain::run);
    }

    @Property(tries = ImplementationChains.TRIES_IN_RARE_STATES)
    void allDesignsFollowItInRareStates(@ForAll("rareStates") ActionChain<Twin> chain) {
        Watchdog.watch(chain::run);
    }

    @Property(seed = "102")
    @ShrinksTo(breaks = "ProgramReadsItsTags", chain = """
            mmap mm=A va=v0 len=1 prot=rw mte=yes
            fault and stg mm=A va=v0 granule=0 tag=1
            swap out mm=A va=v0
            swapoff and unuse mm=A va=v0
            """)
    void findsTagsLostAfterUnusePte(@ForAll("unuseBug") ActionChain<Twin> chain) {
        chain.run();
    }

    @Property(seed = "1")
    @ShrinksTo(breaks = "NoLeakedTagStorage", chain = """
            step mmap mm=A va=v0 len=1 prot=rw mte=yes
            step fault mm=A va=v0 write=yes page=p0
            swap out mm=A va=v0
            munmap mm=A va=v0 len=1
            """)
    void findsTagStorageLeakedAfterZap(@ForAll("zapBug") ActionChain<Twin> chain) {
        chain.run();
    }

    @Property(seed = "12")
    @ShrinksTo(breaks = "ContpteBlockIsWhole", chain = """
            step mmap mm=A va=v0 len=33 prot=rw mte=yes
            step large.fault mm=A va=v0 order=4 page=p0
            step mremap mm=A va=v0 len=16 size=16 to=v17
            mremap.move-pte mm=A
            """)
    void findsContpteBlockBrokenAfterMremap(@ForAll("mremapBug") ActionChain<Twin> chain) {
        chain.run();
    }

    @Provide
    Arbitrary<ActionChain<Twin>> reference() {
        return ImplementationChains.ofReference();
    }

    @Provide
    Arbitrary<ActionChain<Twin>> otherDesigns() {
        return ImplementationChains.ofOtherDesigns();
    }

    @Provide
    Arbitrary<ActionChain<Twin>> rareStates() {
        return ImplementationChains.inRareStates();
    }

    @Provide
    Arbitrary<ActionChain<Twin>> unuseBug() {
        return LockstepChains.of(SeededBugs.named("unuse-forgets-restore"));
    }

    @Provide
    Arbitrary<ActionChain<Twin>> zapBug() {
        return LockstepChains.of(SeededBugs.named("swap-range-free-forgets-invalidate"));
    }

    @Provide
    Arbitrary<ActionChain<Twin>> mremapBug() {
        return LockstepChains.of(SeededBugs.named("set-keeps-cont"));
    }
}
