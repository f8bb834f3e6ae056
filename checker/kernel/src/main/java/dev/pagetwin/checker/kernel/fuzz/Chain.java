package dev.pagetwin.checker.kernel.fuzz;

import dev.pagetwin.spec.syscall.Arg;
import dev.pagetwin.spec.syscall.Call;
import dev.pagetwin.spec.syscall.CallType;
import dev.pagetwin.spec.syscall.Memory;
import dev.pagetwin.spec.syscall.Range;
import java.util.EnumSet;
import java.util.Set;

/**
 * Takes a few new pages through several operations in a row, follows them where they go, and then looks at them closely.
 *
 * <p>Most bugs need two or three operations on the same page with no access in between, and state such as a dirty bit
 * shows only after a further trip to swap. Independent random calls seldom line up like that.
 */
final class Chain {
    /** On all pages, these would undo the chain. */
    private static final Set<CallType> DESTRUCTIVE = EnumSet.of(
            CallType.MMAP,
            CallType.MUNMAP,
            CallType.DONTNEED,
            CallType.DONTNEED_LOCKED,
            CallType.REMOVE,
            CallType.PUNCH,
            CallType.UFFD_COPY,
            CallType.UFFD_ZERO,
            CallType.GUARD_INSTALL);

    private final Generator program;
    private final Dice dice;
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
                dice.oneIn(4) ? all : Math.max(folio, all / 2),
                folio * (folio == 1 ? dice.of(1, 2, 3, 4, 4, 8) : dice.of(1, 1, 1, 2)));
        Chain chain = new Chain(
                program, dice, new Range(program.process(4), dice.below(1 + (all - len) / folio) * folio, len));
        chain.map();
        chain.fill();
        for (int left = 1 + dice.below(dice.of(4, 8, 16)); left > 0; left--) {
            chain.operate();
            if (races && dice.oneIn(2)) {
                program.contend();
            }
        }
        chain.examine();
    }

    private void map() {
        Range everything = new Range(pages.mm(), 0, program.memory().pages());
        // This also frees the page tables.
        if (dice.oneIn(3)) {
            add(CallType.MUNMAP, everything);
        }
        program.add(program.redraw(CallType.MMAP, dice.oneIn(3) ? everything : pages)
                .with(Arg.PROT, "rw"));
        if (!dice.oneIn(4)) {
            add(CallType.REMOVE, pages);
        }
    }

    /** Leaves the pages absent, sparse, clean, dirty, or dirty only in a PTE. */
    private void fill() {
        int how = dice.below(9);
        if (how == 0 || how == 8) {
            return;
        }
        if (how > 2 || how > 1 && !program.memory().vma(pages.mm(), pages.va()).fileBacked()) {
            add(CallType.STORE, program.accessed(pages));
            add(CallType.STG, program.accessed(pages));
            if (how > 4 || program.memory().hugetlb()) {
                return;
            }
            if (dice.oneIn(2) || !add(CallType.FREE, pages)) {
                add(CallType.PAGEOUT, pages);
            }
            if (dice.oneIn(3)) {
                return;
            }
        }
        add(CallType.LOAD, page());
        if (!dice.oneIn(3) && (!dice.oneIn(3) || !add(CallType.STG, page()))) {
            add(CallType.STORE, page());
        }
    }

    private void operate() {
        pages = new Range(program.process(6), pages.va(), pages.len());
        CallType type = program.type(dice.oneIn(6));
        Call call = program.redraw(type, type.access() || !type.takes(Arg.LEN) ? page() : part(type));
        program.propose(call);
        if (type.takes(Arg.TO) && (call.len() == pages.len() || dice.oneIn(2))) {
            pages = program.focus();
        }
    }

    private Range part(CallType type) {
        int cut = dice.below(pages.len());
        if (DESTRUCTIVE.contains(type) && dice.oneIn(2)) {
            return page();
        }
        return switch (type == CallType.COLLAPSE || type == CallType.KSM ? -1 : dice.below(8)) {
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
        if (dice.oneIn(2) || program.memory().vma(pages.mm(), pages.va()).registered()) {
            program.add(program.redraw(CallType.STORE, program.accessed(pages))
                    .with(Arg.GRANULE, 2)
                    .with(Arg.GRANULES, 1));
        }
        for (int mm = 0; mm < Memory.PROCESSES && checked; mm++) {
            if (mm == pages.mm() || dice.oneIn(2)) {
                program.add(Generator.on(CallType.READ, program.accessed(pages)).with(Arg.MM, mm));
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
