package dev.pagetwin.spec;

import static org.assertj.core.api.Assertions.assertThat;

import dev.pagetwin.spec.Profile.Device;
import dev.pagetwin.spec.Profile.SaveAt;
import dev.pagetwin.spec.id.Errno;
import dev.pagetwin.spec.id.Prot;
import dev.pagetwin.spec.id.Rejection;
import dev.pagetwin.spec.invariant.Invariant;
import dev.pagetwin.spec.invariant.Invariants;
import dev.pagetwin.spec.invariant.TakenStep;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.Op.Alloc;
import dev.pagetwin.spec.op.access.Fault;
import dev.pagetwin.spec.op.access.Ldg;
import dev.pagetwin.spec.op.access.Load;
import dev.pagetwin.spec.op.access.Stg;
import dev.pagetwin.spec.op.access.Store;
import dev.pagetwin.spec.op.fork.Cow;
import dev.pagetwin.spec.op.fork.Fork;
import dev.pagetwin.spec.op.migrate.Migrate;
import dev.pagetwin.spec.op.swap.Reclaim;
import dev.pagetwin.spec.op.swap.SwapIn;
import dev.pagetwin.spec.op.vma.Mmap;
import dev.pagetwin.spec.op.vma.Mprotect;
import dev.pagetwin.spec.op.vma.Zap;
import dev.pagetwin.spec.state.Call;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Pfn;
import dev.pagetwin.spec.state.SlotId;
import dev.pagetwin.spec.state.Va;
import java.util.List;
import java.util.function.BiConsumer;
import java.util.function.Function;

/**
 * A fluent test script: each step states its expected result, and after each step every invariant holds. A scenario
 * does not change, so several can go on from one.
 */
public final class Scenario {
    public static final Profile SYNC = new Profile(SaveAt.WRITEBACK, /* slotCache= */ true, Device.SYNC);
    public static final Profile DIRECT = new Profile(SaveAt.WRITEBACK, /* slotCache= */ false, Device.SYNC);
    public static final Profile ASYNC = new Profile(SaveAt.WRITEBACK, /* slotCache= */ true, Device.ASYNC);
    public static final Profile AT_UNMAP = new Profile(SaveAt.UNMAP, /* slotCache= */ true, Device.SYNC);

    public static final Bounds BOUNDS = new Bounds(3, 3, 4, 2, 2, 16, 16, SYNC);

    public static final MmId A = MmId.of(0);
    public static final MmId B = MmId.of(1);
    public static final MmId C = MmId.of(2);
    public static final Va V0 = Va.of(0);
    public static final Va V1 = Va.of(1);
    public static final Va V2 = Va.of(2);
    public static final Pfn P0 = Pfn.of(0);
    public static final Pfn P1 = Pfn.of(1);
    public static final Pfn P2 = Pfn.of(2);
    public static final Pfn P3 = Pfn.of(3);
    public static final SlotId S0 = SlotId.of(0);
    public static final SlotId S1 = SlotId.of(1);

    private final Machine machine;

    private Scenario(Machine machine) {
        this.machine = machine;
    }

    /** {@link #BOUNDS}, after boot. */
    public static Scenario boot() {
        return boot(SYNC);
    }

    public static Scenario boot(Profile profile) {
        return from(Machine.boot(BOUNDS.withProfile(profile)));
    }

    public static Scenario from(Machine machine) {
        return new Scenario(machine);
    }

    public Machine machine() {
        return machine;
    }

    // ---- one step

    /** The step is taken and answers ok. */
    public Scenario then(Op op) {
        return then(op, Result.OK);
    }

    /** The step is taken and answers this. */
    public Scenario then(Op op, Result expected) {
        Outcome outcome = op.apply(machine);
        assertThat(outcome.result()).as("%s in %s", op, machine).isEqualTo(expected);
        assertThat(broken(outcome.machine()))
                .as("invariants after %s in %s", op, machine)
                .isEmpty();
        assertThat(broken(new TakenStep(machine, op, outcome)))
                .as("invariants of %s in %s", op, machine)
                .isEmpty();
        return new Scenario(outcome.machine());
    }

    /** The path runs and gives up. */
    public Scenario fails(Op op, Errno errno) {
        return then(op, new Result.Failed(errno));
    }

    /** A guard says no, and the machine is the very same object. */
    public Scenario rejects(Op op, Rejection reason) {
        Outcome outcome = op.apply(machine);
        assertThat(outcome.result()).as("%s in %s", op, machine).isEqualTo(new Result.Rejected(reason));
        assertThat(outcome.machine()).as("the machine that rejected %s", op).isSameAs(machine);
        return this;
    }

    /** Asserts that a query on the machine has the expected value. */
    public <T> Scenario shows(Function<Machine, T> look, T expected) {
        assertThat(look.apply(machine)).as("in %s", machine).isEqualTo(expected);
        return this;
    }

    /** The names of the invariants that do not hold. */
    public static List<String> broken(Machine m) {
        return broken(m, Accounting.of(m));
    }

    public static List<String> broken(Machine m, Accounting accounting) {
        return brokenBy((invariant, checks) -> invariant.judge(m, accounting, checks));
    }

    public static List<String> broken(TakenStep step) {
        return brokenBy((invariant, checks) -> invariant.judge(step, checks));
    }

    private static List<String> brokenBy(BiConsumer<Invariant, Checks> judge) {
        return Invariants.ALL.stream()
                .filter(invariant -> {
                    Checks checks = new Checks();
                    judge.accept(invariant, checks);
                    return !checks.broken().isEmpty();
                })
                .map(invariant -> invariant.name())
                .toList();
    }

    // ---- what programs do

    /** One page of a tagged VMA, written to, so that it is in this frame. */
    public Scenario tagged(MmId mm, Va va, Pfn page) {
        return then(new Mmap(mm, va, 1, Prot.RW, true)).then(new Fault(mm, va, /* write= */ true, page));
    }

    /** One page of a VMA without tags, written to, so that it is in this frame. */
    public Scenario untagged(MmId mm, Va va, Pfn page) {
        return then(new Mmap(mm, va, 1, Prot.RW, false)).then(new Fault(mm, va, /* write= */ true, page));
    }

    public Scenario store(MmId mm, Va va, int data) {
        return then(new Store(mm, va, data));
    }

    public Scenario stg(MmId mm, Va va, int tag) {
        return then(new Stg(mm, va, 0, tag));
    }

    public Scenario reads(MmId mm, Va va, int data) {
        return then(new Load(mm, va), new Result.Value(data));
    }

    public Scenario readsTag(MmId mm, Va va, int tag) {
        return then(new Ldg(mm, va, 0), new Result.Value(tag));
    }

    /** Runs a fork to its end. */
    public Scenario fork(MmId mm, MmId child) {
        Scenario s = then(new Fork(mm, child));
        while (s.call(mm) != null) {
            s = s.then(new Fork.CopyPte(mm, Alloc.OK));
        }
        return s;
    }

    /** A write fault on a page with one owner. */
    public Scenario reuse(MmId mm, Va va) {
        return then(new Cow.Reuse(mm, va));
    }

    /** Runs an mprotect of one page to its end. */
    public Scenario protect(MmId mm, Va va, Prot prot, boolean mte) {
        Scenario s = then(new Mprotect(mm, va, 1, prot, mte));
        while (s.call(mm) != null) {
            Op clear = new Mprotect.ClearTags(mm);
            s = s.then(clear.guard(s.machine) == null ? clear : new Mprotect.ChangePte(mm));
        }
        return s;
    }

    /** Zaps PTEs until the call in flight has ended. */
    public Scenario zapAll(MmId mm) {
        Scenario s = this;
        while (s.machine.alive(mm) && s.call(mm) != null) {
            s = s.then(new Zap(mm));
        }
        return s;
    }

    // ---- what the kernel does

    /** The page is isolated, with this slot. */
    public Scenario addToSwap(Pfn page, SlotId slot) {
        return then(new Reclaim.AddToSwap(page, slot));
    }

    public Scenario unmap(MmId mm, Va va) {
        return then(new Reclaim.Unmap(mm, va, Alloc.OK, Alloc.OK));
    }

    /** The isolated page written, and still isolated. */
    public Scenario write(Pfn page) {
        Scenario s = then(new Reclaim.Writeback(page, Alloc.OK));
        boolean later = machine.bounds().profile().device() == Device.ASYNC;
        return later ? s.then(new Reclaim.EndWriteback(page)).then(new Reclaim.Isolate(page)) : s;
    }

    public Scenario drop(Pfn page) {
        return then(new Reclaim.Drop(page, /* busy= */ false));
    }

    public Scenario putback(Pfn page) {
        return then(new Reclaim.Putback(page));
    }

    /** Swaps out the page that a PTE maps, and drops it from the swap cache. */
    public Scenario swapOut(MmId mm, Va va, SlotId slot) {
        Pfn page = machine.mm(mm).presentAt(va).page();
        return addToSwap(page, slot).unmap(mm, va).write(page).drop(page);
    }

    /** A fault on a swap entry reads into the swap cache and maps. */
    public Scenario swapIn(MmId mm, Va va, Pfn page) {
        return then(new SwapIn.Lookup(mm, va))
                .then(new SwapIn.Read(mm, page, /* bypass= */ false))
                .then(new SwapIn.Map(mm));
    }

    /** A fault on a swap entry finds its page in the swap cache and maps it. */
    public Scenario mapCached(MmId mm, Va va) {
        return then(new SwapIn.Lookup(mm, va)).then(new SwapIn.Map(mm));
    }

    /** Isolates the page that a PTE maps for migration, and installs a migration entry. */
    public Scenario migrateUnmap(MmId mm, Va va) {
        Pfn page = machine.mm(mm).presentAt(va).page();
        return then(new Migrate.Isolate(page)).then(new Migrate.Unmap(mm, va));
    }

    /** The unmapped page is copied, and the copy takes its place. */
    public Scenario migrateTo(Pfn page, Pfn to) {
        return then(new Migrate.Copy(page, to)).then(new Migrate.Move(page, /* busy= */ false));
    }

    private Call call(MmId mm) {
        return machine.mm(mm).call();
    }
}
