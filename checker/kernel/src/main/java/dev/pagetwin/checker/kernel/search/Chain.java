package dev.pagetwin.checker.kernel.search;

import dev.pagetwin.checker.kernel.calls.CallRow;
import dev.pagetwin.checker.kernel.calls.CallTable;
import dev.pagetwin.spec.syscall.Arg;
import dev.pagetwin.spec.syscall.Call;
import dev.pagetwin.spec.syscall.CallType;
import dev.pagetwin.spec.syscall.Content;
import dev.pagetwin.spec.syscall.Memory;
import dev.pagetwin.spec.syscall.Program;
import dev.pagetwin.spec.syscall.Range;
import dev.pagetwin.spec.syscall.Vma;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;

/**
 * Brings a few new pages into some states, takes them through several operations in a row, follows them where they go,
 * and then looks at them closely.
 *
 * <p>Most bugs are an operation that overlooks a state of a page, and state such as a dirty bit shows only after a
 * further trip to swap. Independent random calls seldom line up like that.
 */
final class Chain {
    private static final List<CallType> OTHER_ACCESSES = CallTable.rows().stream()
            .filter(row -> row.has(CallRow.Flag.OWN_PATH))
            .map(CallRow::type)
            .toList();

    private static final int STALE = 99;

    /** The states that every operation has to allow for. Each is equally likely, however many calls it takes. */
    private enum State {
        SWAPPED_OUT,
        SWAPPED_IN,
        SWAP_CACHE,
        LAZY_FREE,
        FORKED,
        MAPPED_TWICE,
        REFERENCED,
        MERGED,
        UFFD_WP,
        PROTECTED,
        MLOCKED,
        PARTLY_MAPPED,
        MISALIGNED,
        COLLAPSED
    }

    private final Generator program;
    private final Dice dice;
    private final List<State> entered = new ArrayList<>();
    private Range pages;

    private Chain(Generator program, Dice dice, Range pages) {
        this.program = program;
        this.dice = dice;
        this.pages = pages;
    }

    /** With {@code races}, operations are followed by calls that can interrupt them. */
    static void append(Generator program, Dice dice, boolean races) {
        int all = program.memory().pages();
        int folio = Math.min(1 << program.memory().setup().get(Arg.ORDER), all);
        // Mostly there is room to move them.
        int len = Math.min(
                dice.oneIn(3) ? all : Math.max(folio, all / 2),
                folio * (folio == 1 ? dice.of(1, 2, 2, 3, 4, 8) : dice.of(1, 1, 2, 2)));
        Chain chain = new Chain(
                program, dice, new Range(program.process(4), dice.below(1 + (all - len) / folio) * folio, len));
        chain.map(UnaryOperator.identity());
        chain.fillWholeOrSplit();
        do {
            chain.enterStates(dice.of(0, 1, 1, 1, 2, 2, 3));
            for (int left = 1 + dice.below(dice.of(2, 4, 6)); left > 0; left--) {
                chain.operate(races);
                if (races && dice.oneIn(2)) {
                    program.contend();
                }
            }
        } while (dice.oneIn(3));
        chain.examine();
    }

    /** Makes the last calls of a program again, on new pages of the same kind but in other states. */
    static void appendLike(Generator program, Dice dice, Program model, boolean races) {
        List<Call> calls = model.calls();
        Call mmap = last(calls, call -> call.type() == CallType.MMAP);
        Call last = last(calls, call -> call.type().takes(Arg.VA) || call.type().takes(Arg.OFF));
        int page = last.type().takes(Arg.VA) ? last.va() : last.get(Arg.OFF);
        int block = Math.max(dice.of(1, 2), 1 << model.setup().get(Arg.ORDER));
        int end = Math.min(
                (page + last.len() + block - 1) & -block, program.memory().pages());
        Chain chain = new Chain(program, dice, new Range(program.process(4), page & -block, end - (page & -block)));
        chain.map(call -> call.with(Arg.MAP, mmap.get(Arg.MAP))
                .with(Arg.OFF, mmap.is(Arg.MAP, "shared") || mmap.is(Arg.MAP, "private") ? call.va() : 0)
                .with(Arg.MTE, mmap.get(Arg.MTE))
                .with(Arg.DEVICE, mmap.get(Arg.DEVICE)));
        chain.fillWholeOrSplit();
        chain.enterStates(dice.of(0, 1, 1, 2));
        for (Call call : calls.subList(Math.max(0, calls.size() - dice.of(1, 1, 2, 3)), calls.size())) {
            program.propose(Generator.undisturbed(call).with(Arg.MM, program.process(12)));
        }
        if (races) {
            program.contend();
        }
        chain.enterStates(dice.below(2));
        chain.examine();
    }

    private static Call last(List<Call> calls, Predicate<Call> wanted) {
        return calls.stream().filter(wanted).reduce(Call.of(CallType.MMAP), (earlier, later) -> later);
    }

    /** Brings the pages of the last call into a further state. */
    static void appendState(Generator program, Dice dice) {
        new Chain(program, dice, program.focus()).enterState();
    }

    private void map(UnaryOperator<Call> kind) {
        // A page that the kernel forgets to clear shows only if its frame was not zero.
        if (vma().permits(Vma.Flag.WRITE) && dice.oneIn(4)) {
            program.add(Generator.on(CallType.STORE, program.accessed(pages))
                    .with(Arg.GRANULES, Content.GRANULES)
                    .with(Arg.DATA, STALE));
        }
        Range everything = new Range(pages.mm(), 0, program.memory().pages());
        // This also frees the page tables.
        if (dice.oneIn(3)) {
            add(CallType.MUNMAP, everything);
        }
        Call mmap = kind.apply(program.redraw(CallType.MMAP, dice.oneIn(2) ? everything : pages))
                .with(Arg.PROT, "rw");
        // Neighbours that have had no page fault, and that can later merge with the pages: neither has VM_ACCOUNT.
        boolean neighbours = mmap.len() > pages.len() && dice.oneIn(3);
        program.add(neighbours ? mmap.with(Arg.PROT, "ro").with(Arg.NORESERVE, true) : mmap);
        if (neighbours) {
            program.add(Generator.on(CallType.MPROTECT, pages));
        }
        if (vma().shared() && !dice.oneIn(4)) {
            add(CallType.REMOVE, pages);
        }
    }

    /** While a VMA is split, faults get small folios or map large ones with PTEs. They stay so after it has merged. */
    private void fillWholeOrSplit() {
        Range lastPage = pages.page(pages.len() - 1);
        boolean split = program.memory().setup().has(Arg.ORDER) && dice.oneIn(4) && add(CallType.DONTFORK, lastPage);
        fill();
        if (split) {
            add(CallType.DOFORK, lastPage);
        }
    }

    /** Leaves the pages absent, preallocated, clean, dirty only in a PTE, sparse, or dirty. */
    private void fill() {
        switch (dice.below(10)) {
            case 0 -> {}
            case 1 -> add(vma().fileBacked() ? CallType.FALLOCATE : CallType.POPULATE_WRITE, pages);
            case 2, 3, 4 -> {
                Range page = page();
                add(CallType.LOAD, page);
                if (!dice.oneIn(3)) {
                    dirty(page);
                }
            }
            default -> {
                add(CallType.STORE, program.accessed(pages));
                if (dice.oneIn(4)) {
                    storeNoise(dice.oneIn(3) ? program.accessed(pages) : page());
                }
                add(program.tagging(), program.accessed(pages));
                if (program.accessed(pages).len() < pages.len()) {
                    dirty(pages.page(pages.len() - 1));
                }
            }
        }
    }

    /** A whole page of noise is incompressible. A part of one compresses to about that size. */
    private void storeNoise(Range range) {
        program.add(Generator.on(CallType.STORE, range)
                .with(Arg.GRANULES, dice.oneIn(3) ? 1 + dice.below(Content.GRANULES) : Content.GRANULES)
                .with(Arg.DATA, Content.NOISE)
                .with(Arg.VARY, true));
    }

    private void dirty(Range page) {
        if (!dice.oneIn(3) || !add(program.tagging(), page)) {
            add(CallType.STORE, page);
        }
    }

    private void enterStates(int count) {
        for (int i = 0; i < count; i++) {
            enterState();
        }
    }

    /** A page that comes back into a state can meet what it left there. */
    private void enterState() {
        pages = new Range(program.process(12), pages.va(), pages.len());
        List<State> possible = Stream.of(State.values()).filter(this::possible).toList();
        State state = dice.of(!entered.isEmpty() && dice.oneIn(3) ? entered : possible);
        enter(state);
        entered.add(state);
        if (dice.oneIn(5)) {
            dirty(page());
        }
    }

    private boolean possible(State state) {
        boolean hugetlb = program.memory().hugetlb();
        return switch (state) {
            case SWAPPED_OUT, SWAPPED_IN, MLOCKED -> !hugetlb;
            case SWAP_CACHE, LAZY_FREE -> !hugetlb && !vma().shared();
            case MERGED ->
                !hugetlb
                        && !vma().shared()
                        && !vma().has(Vma.Flag.MTE)
                        && pages.len() > 1
                        && pages.equals(program.accessed(pages));
            case MAPPED_TWICE -> vma().fileBacked();
            case COLLAPSED -> program.memory().setup().get(Arg.ORDER) == program.pmdOrder();
            case PARTLY_MAPPED, MISALIGNED ->
                pages.len() > 1 && (hugetlb || program.memory().setup().has(Arg.ORDER));
            case FORKED, REFERENCED, UFFD_WP, PROTECTED -> true;
        };
    }

    private void enter(State state) {
        switch (state) {
            case SWAPPED_OUT -> program.evict(pages);
            case SWAPPED_IN -> {
                program.evict(pages);
                add(dice.oneIn(4) ? CallType.WILLNEED : CallType.POPULATE_READ, program.accessed(pages));
            }
            case SWAP_CACHE -> {
                // The reference keeps the whole folio in the swap cache, with any swap device.
                add(CallType.VMSPLICE, pages);
                add(CallType.PAGEOUT, pages);
                add(CallType.VMSPLICE_CLOSE, pages);
                if (!dice.oneIn(3)) {
                    add(CallType.POPULATE_READ, pages);
                }
            }
            case LAZY_FREE -> add(CallType.FREE, pages);
            case FORKED -> program.propose(program.redraw(CallType.FORK, pages));
            case MAPPED_TWICE -> mapAgain();
            case REFERENCED -> add(dice.oneIn(3) ? CallType.PIN : CallType.VMSPLICE, page());
            case MERGED -> merge();
            case COLLAPSED -> add(CallType.COLLAPSE, pages);
            case UFFD_WP ->
                program.propose(Generator.on(CallType.UFFD_PROTECT, pages).with(Arg.WP, true));
            case PROTECTED ->
                program.add(Generator.on(CallType.MPROTECT, part(CallType.MPROTECT))
                        .with(Arg.PROT, dice.oneIn(2) ? "ro" : "none"));
            case MLOCKED -> add(CallType.MLOCK, part(CallType.MLOCK));
            case PARTLY_MAPPED -> add(CallType.DONTNEED, page());
            case MISALIGNED -> {
                Range rest = new Range(pages.mm(), pages.va() + 1, pages.len() - 1);
                program.add(Generator.on(CallType.MREMAP, rest).with(Arg.TO, pages.va()));
                program.add(Generator.on(CallType.MREMAP, pages)
                        .with(Arg.LEN, rest.len())
                        .with(Arg.TO, pages.va())
                        .with(Arg.GROW, 1));
            }
        }
    }

    /** In a new process, at the same address but with flags of its own. */
    private void mapAgain() {
        Call fork = program.redraw(CallType.FORK, pages);
        program.propose(fork);
        program.add(program.redraw(CallType.MMAP, pages)
                .with(Arg.MM, fork.get(Arg.CHILD))
                .with(Arg.MAP, dice.oneIn(3) ? "private" : "shared")
                .with(Arg.OFF, vma().offset()));
    }

    /** Merges the first two pages. The second may then leave the KSM page to the first. */
    private void merge() {
        Call store = Generator.on(CallType.STORE, pages.page(1))
                .with(Arg.GRANULES, Content.GRANULES)
                .with(Arg.DATA, 1);
        program.add(
                entered.contains(State.MERGED)
                        ? store
                        : store.with(Arg.VA, pages.va()).with(Arg.LEN, 2));
        add(CallType.KSM, pages);
        if (dice.oneIn(2)) {
            program.add(store);
        }
    }

    private Vma vma() {
        return program.memory().vma(pages.mm(), pages.va());
    }

    private void operate(boolean races) {
        pages = new Range(program.process(6), pages.va(), pages.len());
        CallType type = program.type(dice.oneIn(races ? 3 : 6));
        Call call = program.redraw(type, type.access() || !type.takes(Arg.LEN) ? page() : part(type));
        program.propose(call);
        if (type.takes(Arg.TO) && (call.len() == pages.len() || dice.oneIn(2))) {
            pages = program.focus();
        }
    }

    private Range part(CallType type) {
        int cut = dice.below(pages.len());
        if (CallTable.row(type).has(CallRow.Flag.DESTRUCTIVE) && dice.oneIn(2)) {
            return page();
        }
        return switch (CallTable.row(type).has(CallRow.Flag.WHOLE) ? -1 : dice.below(8)) {
            case 0 -> page();
            case 1 -> new Range(pages.mm(), pages.va(), cut + 1);
            case 2 -> new Range(pages.mm(), pages.va() + cut, pages.len() - cut);
            case 3 -> program.sameVma(Generator.on(type, pages));
            default -> pages;
        };
    }

    /** The write shows a wrong permission, and the other processes show a page that is wrongly shared. */
    private void examine() {
        pages = new Range(program.process(8), pages.va(), pages.len());
        boolean checked = !program.memory().unchecked();
        if (checked && dice.oneIn(2)) {
            program.evict(pages);
        }
        if (!vma().has(Vma.Flag.WRITE) && !dice.oneIn(4)) {
            program.add(Generator.on(CallType.MPROTECT, pages));
        }
        if (dice.oneIn(checked ? 3 : 1)) {
            add(program.memory().setup().has(Arg.SEALED) ? CallType.FILE_UDMABUF : dice.of(OTHER_ACCESSES), page());
        }
        if (dice.oneIn(2) || vma().registered()) {
            program.add(program.redraw(CallType.STORE, program.accessed(pages))
                    .with(Arg.GRANULE, 2)
                    .with(Arg.GRANULES, 1));
        }
        for (int mm = 0; mm < Memory.PROCESSES && checked; mm++) {
            if (mm == pages.mm() || dice.oneIn(2)) {
                program.readBack(program.accessed(new Range(mm, pages.va(), pages.len())));
            }
        }
    }

    private Range page() {
        return pages.page(dice.below(program.accessed(pages).len()));
    }

    private boolean add(CallType type, Range range) {
        return program.add(program.redraw(type, range));
    }
}
