package dev.pagetwin.checker.reviews.policy;

import dev.pagetwin.checker.model.cex.OpText;
import dev.pagetwin.checker.model.twin.Divergence;
import dev.pagetwin.checker.reviews.policy.FaultHandler.End;
import dev.pagetwin.checker.reviews.policy.Policy.Choice;
import dev.pagetwin.checker.reviews.policy.PolicyTwin.DivergedException;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.Profile.Claim;
import dev.pagetwin.spec.Result;
import dev.pagetwin.spec.id.Advice;
import dev.pagetwin.spec.id.Prot;
import dev.pagetwin.spec.id.Rejection;
import dev.pagetwin.spec.op.access.Fault;
import dev.pagetwin.spec.op.access.Stg;
import dev.pagetwin.spec.op.access.Store;
import dev.pagetwin.spec.op.fork.Cow;
import dev.pagetwin.spec.op.fork.Fork;
import dev.pagetwin.spec.op.fork.Pin;
import dev.pagetwin.spec.op.fork.Unpin;
import dev.pagetwin.spec.op.tagstorage.Storage;
import dev.pagetwin.spec.op.vma.Exit;
import dev.pagetwin.spec.op.vma.Madvise;
import dev.pagetwin.spec.op.vma.Mmap;
import dev.pagetwin.spec.op.vma.Mprotect;
import dev.pagetwin.spec.op.vma.Zap;
import dev.pagetwin.spec.state.Call.Protecting;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Pfn;
import dev.pagetwin.spec.state.Pte;
import dev.pagetwin.spec.state.Va;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Simulates the processes of one {@link Workload} under one allocation {@link Policy}, and measures how the policy uses
 * tag storage. Each action of a process becomes model operations, which a {@link PolicyTwin} checks against the
 * specification.
 *
 * <p><em>Tag storage</em> is the memory in which hardware keeps the MTE tags of other pages. The kernel may lend it out
 * for data, and must then migrate that data away when a tagged page needs the storage. Until then, the PTE of the
 * tagged page <em>waits</em>: it is inaccessible. A policy decides which frame each new page gets.
 *
 * <p>A <em>program</em> is one of the workload's numbered roles; when its process exits, a new process takes the role
 * over. First each program faults in its whole working set. Then time passes in <em>ticks</em>. In each tick, restarted
 * programs grow a little, and one random program writes to a page, discards a page, pins a page or exits.
 *
 * <p>The random choices do not depend on the policy, so all policies see the same actions unless a signal kills a
 * process.
 */
final class WorkloadPrograms {
    /** The parent of all other processes. It maps no memory. */
    private static final MmId PARENT = MmId.of(0);

    /** The number of faults after which an access is abandoned. */
    private static final int MAX_FAULTS_PER_ACCESS = 3;

    /** Pages that a restarted process faults in per tick. */
    private static final int PAGES_PER_TICK = 2;

    /** The longest short pin, in ticks. */
    private static final int PIN_TICKS = 8;

    /** One in this many pins is long-term. */
    private static final int ONE_LONG_PIN_IN = 4;

    private final Policy policy;
    private final Workload workload;
    /** The size of the simulated machine, and the length of the run. */
    private final Size size;

    private final Random random;

    /**
     * Runs each operation on both the specification and the implementation. {@code twin.must(op)} requires the
     * operation to succeed, whereas {@code twin.step(op)} returns its result.
     */
    private final PolicyTwin twin;

    /** Plays the kernel in a fault on a waiting PTE: reserves tag storage, and migrates data out of it. */
    private final FaultHandler faults;

    private final List<ShortPin> shortPins = new ArrayList<>();

    /** For each program, how many pages of its working set it has faulted in. */
    private final int[] populatedPages = new int[Size.PROGRAMS];

    /** Whether {@link #evacuateForFirstMteVma} has already moved the data out of tag storage. */
    private boolean storageEvacuated;

    // How many allocations were requested ("asked"), and how many of them failed ("refused"). "Data" means untagged.
    private long askedTagged;
    private long refusedTagged;
    private long askedData;
    private long refusedData;

    /** The pages that were already mapped when their VMA became PROT_MTE. */
    private long becameTagged;

    /** The most frames that the policy has looked at for one allocation. */
    private int framesScanned;

    /** The faults on a PTE whose page had no tag storage yet. */
    private long storageFaults;

    /** The processes that were killed because a fault could not get tag storage for its page. */
    private long killedProcesses;

    /** A short-term pin and the tick at which it is released. */
    private record ShortPin(MmId mm, Va va, int tick) {}

    WorkloadPrograms(Policy policy, Workload workload, Size size, long seed) {
        this.policy = policy;
        this.workload = workload;
        this.size = size;
        // Each pair of a seed and a workload gets its own random sequence.
        random = new Random(seed * Workload.values().length + workload.ordinal());
        // PolicyDesign turns the policy into the allocator code that the model's kernel runs.
        PolicyDesign design = new PolicyDesign(policy);
        twin = new PolicyTwin(size.bounds(design.claim()), design);
        // The function gives the frame to which the policy would migrate a tagged or an untagged page.
        faults = new FaultHandler(twin, tagged -> PolicyDesign.frame(policy.target(tagged)));
    }

    /**
     * Runs the whole workload. If the implementation <em>diverges</em> from the specification, the run stops there, and
     * the measurement says at which step.
     */
    PolicyMeasurement run() {
        Divergence divergence = null;
        String divergingStep = "";
        try {
            startAll();
            for (int tick = 0; tick < size.ticks(); tick++) {
                tick(tick);
            }
        } catch (DivergedException e) {
            divergence = e.divergence();
            divergingStep = OpText.of(e.op());
        }
        // How the frames of tag storage were used during the run.
        PolicyTwin.Usage usage = twin.usage();
        long taggedPages = askedTagged - refusedTagged + becameTagged;
        return new PolicyMeasurement(
                policy.name(),
                policy.description(),
                policy.mayTagStorage(),
                workload,
                twin.steps(),
                usage.idle(),
                usage.kept(),
                usage.data(),
                faults.moved(),
                taggedPages,
                askedTagged,
                refusedTagged,
                askedData,
                refusedData,
                framesScanned,
                faults.tries(),
                storageFaults,
                killedProcesses,
                divergence,
                divergingStep);
    }

    // ---- all processes

    /** Starts the programs in turn. Each faults in its whole working set before the next starts. */
    private void startAll() {
        for (int program = 0; program < Size.PROGRAMS; program++) {
            start(program, /* time= */ 0);
            grow(program, wantedPages(program));
        }
    }

    /** Faults in up to {@code pages} more pages of a program's working set. */
    private void grow(int program, int pages) {
        for (int i = 0; i < pages && populatedPages[program] < wantedPages(program); i++) {
            access(mm(program), Va.of(populatedPages[program]++));
        }
    }

    /** Runs one tick: releases expired pins, lets each program grow, and performs one random action. */
    private void tick(int tick) {
        double time = (double) tick / size.ticks();
        releaseDuePins(tick);
        for (int program = 0; program < Size.PROGRAMS; program++) {
            enableMteIfDue(program, time);
            grow(program, PAGES_PER_TICK);
        }
        // Every value is drawn in every tick, needed or not, so that all policies see the same random sequence.
        int program = random.nextInt(Size.PROGRAMS);
        Va va = Va.of(random.nextInt(wantedPages(program)));
        int percentile = random.nextInt(100);
        int releaseTick = 1 + tick + random.nextInt(PIN_TICKS);
        boolean longTerm = random.nextInt(ONE_LONG_PIN_IN) == 0;
        MmId mm = mm(program);
        // The workload gives the percentage of ticks for each action. The remaining ticks are writes.
        if (percentile < workload.exits()) {
            exit(mm);
            start(program, time);
        } else if (percentile < workload.exits() + workload.discards()) {
            discard(mm, va);
        } else if (percentile < workload.exits() + workload.discards() + workload.pins()) {
            pin(mm, va, longTerm, releaseTick);
        } else {
            access(mm, va);
        }
    }

    /** The size of a program's working set. */
    private int wantedPages(int program) {
        return workload.wanted(program, size);
    }

    /** The process of a program. Process 0 is the {@link #PARENT}. */
    private static MmId mm(int program) {
        return MmId.of(program + 1);
    }

    private Machine machine() {
        return twin.machine();
    }

    // ---- one process

    /**
     * Forks a program's process, and maps its working set: first the PROT_MTE part, then the rest.
     *
     * @param time the part of the run that has passed, from 0 to 1
     */
    private void start(int program, double time) {
        MmId mm = mm(program);
        populatedPages[program] = 0;
        twin.must(new Fork(PARENT, mm));
        int tagged = taggedPages(program, time);
        if (tagged > 0) {
            twin.must(new Mmap(mm, Va.of(0), tagged, Prot.RW, /* mte= */ true));
            evacuateForFirstMteVma();
        }
        int rest = wantedPages(program) - tagged;
        if (rest > 0) {
            twin.must(new Mmap(mm, Va.of(tagged), rest, Prot.RW, /* mte= */ false));
        }
    }

    /** The number of pages at the start of a program's mapping that are PROT_MTE at this time. */
    private int taggedPages(int program, double time) {
        return (int) Math.round(wantedPages(program) * workload.tagged(program, time));
    }

    private void exit(MmId mm) {
        shortPins.removeIf(pin -> pin.mm().equals(mm));
        twin.must(new Exit(mm));
        // Each Zap step clears a part of the page tables. The process is gone after the last.
        while (machine().alive(mm)) {
            twin.must(new Zap(mm));
        }
    }

    /** Enables {@code PROT_MTE} on the existing mapping when the workload calls for it. */
    private void enableMteIfDue(int program, double time) {
        MmId mm = mm(program);
        int tagged = taggedPages(program, time);
        // Nothing is to be done if no page should be tagged, or if the last page that should be is PROT_MTE already.
        if (tagged == 0 || machine().mm(mm).vmas().at(Va.of(tagged - 1)).mte()) {
            return;
        }
        // Count the populated pages in the range that is about to become PROT_MTE.
        becameTagged += machine().mm(mm).ptes().keys().stream()
                .filter(va -> va.index() < tagged)
                .count();
        twin.must(new Mprotect(mm, Va.of(0), tagged, Prot.RW, /* mte= */ true));
        while (machine().mm(mm).call() instanceof Protecting) {
            // If the next PTE cannot be changed yet, the tags of its page must be cleared first.
            if (!(twin.step(new Mprotect.ChangePte(mm)) instanceof Result.Ok)) {
                twin.must(new Mprotect.ClearTags(mm));
            }
        }
        evacuateForFirstMteVma();
    }

    /**
     * Migrates all data pages out of tag storage, once. Only for a policy that reserves all tag storage for tags as
     * soon as any VMA is PROT_MTE.
     */
    private void evacuateForFirstMteVma() {
        if (storageEvacuated || machine().bounds().profile().claim() != Claim.WHEN_TAGGED) {
            return;
        }
        storageEvacuated = true;
        for (Pfn frame : machine().bounds().pfns()) {
            boolean isTagStorage = machine().blockAround(frame) != null;
            if (isTagStorage && !machine().free(frame)) {
                // Migrate the page out of this frame.
                faults.leave(frame);
            }
        }
    }

    // ---- one page

    /** Writes to a page: a tag if its VMA is PROT_MTE, else data. First takes the page faults that this needs. */
    private void access(MmId mm, Va va) {
        boolean tagged = machine().mm(mm).vmas().at(va).mte();
        boolean needsPage = !machine().mm(mm).ptes().has(va);
        if (needsPage) {
            boolean allocated = tryAllocate(mm, va, tagged);
            // The write fault is the whole access, unless the page is tagged and may still need tag storage.
            if (!allocated || !tagged) {
                return;
            }
        }
        if (!resolveFaults(mm, va)) {
            return;
        }
        if (machine().mm(mm).presentAt(va).prot() != Prot.RW) {
            // The PTE is read-only, but no other process shares the page. So a write fault makes the PTE writable.
            twin.must(new Cow.Reuse(mm, va));
        }
        // STG is the instruction that stores a tag.
        twin.must(tagged ? new Stg(mm, va, /* granule= */ 0, /* tag= */ 1) : new Store(mm, va, /* data= */ 1));
    }

    /** Takes a write fault with the frame that the policy chooses. Returns whether it got one. */
    private boolean tryAllocate(MmId mm, Va va, boolean tagged) {
        Choice choice = policy.choose(tagged);
        framesScanned = Math.max(framesScanned, choice.looked());
        askedTagged += tagged ? 1 : 0;
        askedData += tagged ? 0 : 1;
        Result result = twin.step(new Fault(mm, va, /* write= */ true, PolicyDesign.frame(choice)));
        if (result instanceof Result.Ok) {
            return true;
        }
        refusedTagged += tagged ? 1 : 0;
        refusedData += tagged ? 0 : 1;
        return false;
    }

    /** Handles tag storage faults, which may kill the process. Returns whether the PTE is now accessible. */
    private boolean resolveFaults(MmId mm, Va va) {
        for (int i = 0; i < MAX_FAULTS_PER_ACCESS && waitsForStorage(mm, va); i++) {
            storageFaults++;
            if (faults.handle(mm, va) == End.SIGNAL) {
                killedProcesses++;
                exit(mm);
                // Restart the killed program. This is the inverse of mm().
                int program = mm.index() - 1;
                start(program, /* time= */ 0);
                return false;
            }
        }
        return !waitsForStorage(mm, va);
    }

    /** Whether the PTE is inaccessible until its page has tag storage. */
    private boolean waitsForStorage(MmId mm, Va va) {
        return machine().mm(mm).presentAt(va).waits();
    }

    /** Frees a page with {@code MADV_DONTNEED}, unless it is pinned. */
    private void discard(MmId mm, Va va) {
        if (machine().mm(mm).pins().has(va)) {
            return;
        }
        twin.must(new Madvise(mm, va, /* len= */ 1, Advice.DONTNEED));
        while (machine().mm(mm).call() != null) {
            twin.must(new Zap(mm));
        }
    }

    /**
     * Pins a page if it is mapped writable and not yet pinned. A page in tag storage may not be pinned for long, so it
     * is first migrated out, as for {@code FOLL_LONGTERM}.
     */
    private void pin(MmId mm, Va va, boolean longTerm, int releaseTick) {
        Pte.Present entry = machine().mm(mm).present(va);
        boolean isPinned = machine().mm(mm).pins().has(va);
        if (entry == null || entry.waits() || entry.prot() != Prot.RW || isPinned) {
            return;
        }
        if (!longTerm) {
            // Storage.Pin is the short-term pin, which is allowed on any frame. Pin, below, is the long-term pin.
            twin.must(new Storage.Pin(mm, va, /* write= */ true));
            shortPins.add(new ShortPin(mm, va, releaseTick));
            return;
        }
        Result result = twin.step(new Pin(mm, va, /* write= */ true));
        // leave() migrates the page out of its frame, and returns whether that has worked.
        if (isRefusedAsTagStorage(result) && faults.leave(entry.page())) {
            Pte.@Nullable Present migrated = machine().mm(mm).present(va);
            if (migrated != null && migrated.prot() == Prot.RW) {
                twin.step(new Pin(mm, va, /* write= */ true));
            }
        }
    }

    private static boolean isRefusedAsTagStorage(Result result) {
        return result.equals(new Result.Rejected(Rejection.TAG_STORAGE));
    }

    private void releaseDuePins(int tick) {
        for (ShortPin pin : List.copyOf(shortPins)) {
            if (pin.tick() <= tick) {
                twin.must(new Unpin(pin.mm(), pin.va()));
                shortPins.remove(pin);
            }
        }
    }
}
