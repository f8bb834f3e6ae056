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
 * Runs one workload under one policy. Random choices do not depend on the policy, so all policies see the same actions
 * unless a signal kills a process.
 */
final class WorkloadPrograms {
    /** The parent of all other processes. It maps no memory. */
    private static final MmId FIRST = MmId.of(0);

    /** The number of faults after which an access is abandoned. */
    private static final int FAULTS = 3;

    /** Pages that a restarted process faults in per tick. */
    private static final int PACE = 2;

    /** The longest short pin, in ticks. */
    private static final int PIN_TICKS = 8;

    /** One in this many pins is long-term. */
    private static final int LONG_PINS = 4;

    private final Policy policy;
    private final Workload workload;
    private final Size size;
    private final Random random;
    private final PolicyTwin twin;
    private final FaultHandler faults;
    private final List<ShortPin> shortPins = new ArrayList<>();
    private final int[] written = new int[Size.PROGRAMS];
    private boolean anyTagged;
    private long askedTagged;
    private long refusedTagged;
    private long askedData;
    private long refusedData;
    private long becameTagged;
    private int framesScanned;
    private long waits;
    private long signals;

    /** A short-term pin and the tick at which it is released. */
    private record ShortPin(MmId mm, Va va, int tick) {}

    WorkloadPrograms(Policy policy, Workload workload, Size size, long seed) {
        this.policy = policy;
        this.workload = workload;
        this.size = size;
        random = new Random(seed * Workload.values().length + workload.ordinal());
        PolicyDesign design = new PolicyDesign(policy);
        twin = new PolicyTwin(size.bounds(design.claim()), design);
        faults = new FaultHandler(twin, tagged -> PolicyDesign.frame(policy.target(tagged)));
    }

    PolicyMeasurement run() {
        Divergence wrong = null;
        String at = "";
        try {
            begin();
            for (int tick = 0; tick < size.ticks(); tick++) {
                tick(tick);
            }
        } catch (DivergedException e) {
            wrong = e.divergence();
            at = OpText.of(e.op());
        }
        PolicyTwin.Usage usage = twin.usage();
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
                askedTagged - refusedTagged + becameTagged,
                askedTagged,
                refusedTagged,
                askedData,
                refusedData,
                framesScanned,
                faults.tries(),
                waits,
                signals,
                wrong,
                at);
    }

    // ---- all processes

    /** One program has all its pages before the next begins. */
    private void begin() {
        for (int program = 0; program < Size.PROGRAMS; program++) {
            start(program, 0);
            grow(program, wantedPages(program));
        }
    }

    private void grow(int program, int pages) {
        for (int i = 0; i < pages && written[program] < wantedPages(program); i++) {
            access(mm(program), Va.of(written[program]++));
        }
    }

    private void tick(int tick) {
        double time = (double) tick / size.ticks();
        unpin(tick);
        for (int program = 0; program < Size.PROGRAMS; program++) {
            adopt(program, time);
            grow(program, PACE);
        }
        int program = random.nextInt(Size.PROGRAMS);
        Va va = Va.of(random.nextInt(wantedPages(program)));
        int drawn = random.nextInt(100);
        int until = 1 + tick + random.nextInt(PIN_TICKS);
        boolean longTerm = random.nextInt(LONG_PINS) == 0;
        MmId mm = mm(program);
        if (drawn < workload.exits()) {
            end(mm);
            start(program, time);
        } else if (drawn < workload.exits() + workload.discards()) {
            discard(mm, va);
        } else if (drawn < workload.exits() + workload.discards() + workload.pins()) {
            pin(mm, va, longTerm, until);
        } else {
            access(mm, va);
        }
    }

    private int wantedPages(int program) {
        return workload.wanted(program, size);
    }

    private static MmId mm(int program) {
        return MmId.of(program + 1);
    }

    private Machine m() {
        return twin.machine();
    }

    // ---- one process

    private void start(int program, double time) {
        MmId mm = mm(program);
        written[program] = 0;
        twin.must(new Fork(FIRST, mm));
        int tagged = tagged(program, time);
        if (tagged > 0) {
            twin.must(new Mmap(mm, Va.of(0), tagged, Prot.RW, /* mte= */ true));
            firstTagged();
        }
        int rest = wantedPages(program) - tagged;
        if (rest > 0) {
            twin.must(new Mmap(mm, Va.of(tagged), rest, Prot.RW, /* mte= */ false));
        }
    }

    private int tagged(int program, double time) {
        return (int) Math.round(wantedPages(program) * workload.tagged(program, time));
    }

    private void end(MmId mm) {
        shortPins.removeIf(pin -> pin.mm().equals(mm));
        twin.must(new Exit(mm));
        while (m().alive(mm)) {
            twin.must(new Zap(mm));
        }
    }

    /** Enables {@code PROT_MTE} on the existing mapping when the workload calls for it. */
    private void adopt(int program, double time) {
        MmId mm = mm(program);
        int tagged = tagged(program, time);
        if (tagged == 0 || m().mm(mm).vmas().at(Va.of(tagged - 1)).mte()) {
            return;
        }
        becameTagged += m().mm(mm).ptes().keys().stream()
                .filter(va -> va.index() < tagged)
                .count();
        twin.must(new Mprotect(mm, Va.of(0), tagged, Prot.RW, /* mte= */ true));
        while (m().mm(mm).call() instanceof Protecting) {
            if (!(twin.step(new Mprotect.ChangePte(mm)) instanceof Result.Ok)) {
                twin.must(new Mprotect.ClearTags(mm));
            }
        }
        firstTagged();
    }

    /** Evacuates tag storage if the policy claims all of it for the first PROT_MTE VMA. */
    private void firstTagged() {
        if (anyTagged || m().bounds().profile().claim() != Claim.WHEN_TAGGED) {
            return;
        }
        anyTagged = true;
        for (Pfn frame : m().bounds().pfns()) {
            if (m().blockAround(frame) != null && !m().free(frame)) {
                faults.leave(frame);
            }
        }
    }

    // ---- one page

    private void access(MmId mm, Va va) {
        boolean tagged = m().mm(mm).vmas().at(va).mte();
        boolean fresh = !m().mm(mm).ptes().has(va);
        if ((fresh && (!allocated(mm, va, tagged) || !tagged)) || !resolveFaults(mm, va)) {
            return;
        }
        if (m().mm(mm).presentAt(va).prot() != Prot.RW) {
            twin.must(new Cow.Reuse(mm, va));
        }
        twin.must(tagged ? new Stg(mm, va, 0, 1) : new Store(mm, va, 1));
    }

    private boolean allocated(MmId mm, Va va, boolean tagged) {
        Choice choice = policy.choose(tagged);
        framesScanned = Math.max(framesScanned, choice.looked());
        askedTagged += tagged ? 1 : 0;
        askedData += tagged ? 0 : 1;
        if (twin.step(new Fault(mm, va, /* write= */ true, PolicyDesign.frame(choice))) instanceof Result.Ok) {
            return true;
        }
        refusedTagged += tagged ? 1 : 0;
        refusedData += tagged ? 0 : 1;
        return false;
    }

    /** Handles tag storage faults, which may kill the process. Returns whether the PTE is now accessible. */
    private boolean resolveFaults(MmId mm, Va va) {
        for (int i = 0; i < FAULTS && waits(mm, va); i++) {
            waits++;
            if (faults.handle(mm, va) == End.SIGNAL) {
                signals++;
                end(mm);
                start(mm.index() - 1, 0);
                return false;
            }
        }
        return !waits(mm, va);
    }

    private boolean waits(MmId mm, Va va) {
        return m().mm(mm).presentAt(va).waits();
    }

    private void discard(MmId mm, Va va) {
        if (m().mm(mm).pins().has(va)) {
            return;
        }
        twin.must(new Madvise(mm, va, 1, Advice.DONTNEED));
        while (m().mm(mm).call() != null) {
            twin.must(new Zap(mm));
        }
    }

    private void pin(MmId mm, Va va, boolean longTerm, int until) {
        Pte.Present entry = m().mm(mm).present(va);
        if (entry == null
                || entry.waits()
                || entry.prot() != Prot.RW
                || m().mm(mm).pins().has(va)) {
            return;
        }
        if (!longTerm) {
            twin.must(new Storage.Pin(mm, va, /* write= */ true));
            shortPins.add(new ShortPin(mm, va, until));
        } else if (refusesLong(twin.step(new Pin(mm, va, /* write= */ true))) && faults.leave(entry.page())) {
            Pte.@Nullable Present again = m().mm(mm).present(va);
            if (again != null && again.prot() == Prot.RW) {
                twin.step(new Pin(mm, va, /* write= */ true));
            }
        }
    }

    private static boolean refusesLong(Result result) {
        return result.equals(new Result.Rejected(Rejection.TAG_STORAGE));
    }

    private void unpin(int tick) {
        for (ShortPin pin : List.copyOf(shortPins)) {
            if (pin.tick() <= tick) {
                twin.must(new Unpin(pin.mm(), pin.va()));
                shortPins.remove(pin);
            }
        }
    }
}
