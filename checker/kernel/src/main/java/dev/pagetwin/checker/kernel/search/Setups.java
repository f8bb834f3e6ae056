package dev.pagetwin.checker.kernel.search;

import dev.pagetwin.checker.kernel.calls.Capabilities;
import dev.pagetwin.checker.kernel.calls.Feature;
import dev.pagetwin.spec.syscall.Arg;
import dev.pagetwin.spec.syscall.Call;
import dev.pagetwin.spec.syscall.CallType;
import dev.pagetwin.spec.syscall.Limits;
import java.util.List;

/** Draws the settings of programs. */
final class Setups {
    private static final int PROGRAMS_PER_SYSTEM = 3;

    private final Capabilities kernel;
    private final Dice dice;
    private Call system = Call.of(CallType.SETUP);
    private int drawn;

    Setups(Capabilities kernel, Dice dice) {
        this.kernel = kernel;
        this.dice = dice;
    }

    Call next() {
        if (drawn % PROGRAMS_PER_SYSTEM == 0) {
            system = system(drawn / PROGRAMS_PER_SYSTEM);
        }
        drawn++;
        Call setup = geometry(system);
        int pages = setup.get(Arg.PAGES);
        setup = setup.with(Arg.BELOW, dice.oneIn(2) ? 0 : setup.has(Arg.ORDER) ? pages / 2 : dice.below(pages))
                .with(Arg.SLOW_IO, setup.is(Arg.SWAP, "loop") && dice.oneIn(2));
        setup = offer(setup, Arg.ZSWAP, dice.below(2));
        if (dice.oneIn(setup.has(Arg.HUGETLB) ? 2 : 6)) {
            setup = unchecked(setup);
        }
        setup = offer(
                setup,
                Arg.FILE,
                dice.weighted(
                        12, 2, setup.has(Arg.UNCHECKED) && setup.get(Arg.ORDER) == kernel.pmdOrder() ? 14 : 0, 1));
        setup = offer(setup, Arg.TAGGED, dice.oneIn(3) ? 1 : 0);
        setup = offer(setup, Arg.LOW, dice.oneIn(6) ? 1 : 0);
        setup = offer(setup, Arg.ORIGIN, dice.oneIn(5) ? origin() : 0);
        if (setup.has(Arg.HUGETLB)) {
            return setup;
        }
        setup = offer(setup, Arg.SEALED, dice.oneIn(5) ? 1 : 0);
        setup = offer(setup, Arg.IO_ERRORS, dice.oneIn(8) ? 1 : 0);
        boolean limited =
                dice.oneIn(12) && !setup.is(Arg.SWAP, "tiny") && !setup.is(Arg.SWAP, "one-slot") && pages <= 256;
        return offer(setup, Arg.LIMIT, limited ? 8 + pages / 2 + dice.below(pages) : 0);
    }

    /** Where a byte offset or a page index outgrows 32 bits, or where the page cache is deepest. */
    private int origin() {
        int pageShift = Integer.numberOfTrailingZeros(kernel.pageSize());
        return dice.of(31, 32, 31 + pageShift, 32 + pageShift, Arg.ORIGIN.max());
    }

    private Call unchecked(Call setup) {
        return setup.with(Arg.UNCHECKED, true)
                .with(Arg.HANDLER, dice.weighted(3, 2, 1, 1))
                .with(Arg.POOL, setup.get(Arg.HUGETLB) == kernel.contOrder() ? dice.weighted(1, 2, 1) : 0);
    }

    /** Mostly the same setup. Code that an unchecked program found is worth more in a checked one. */
    Call vary(Call setup) {
        Call changed = changed(setup);
        return Limits.consistent(changed) ? changed : setup;
    }

    private Call changed(Call setup) {
        boolean checked = !setup.has(Arg.UNCHECKED);
        return switch (dice.below(16)) {
            case 0 -> offer(setup, Arg.ZSWAP, dice.below(2));
            case 1 -> setup.with(Arg.BELOW, dice.below(2) * (setup.get(Arg.PAGES) / 2));
            case 2 -> setup.has(Arg.HUGETLB) ? setup : offer(setup, Arg.IO_ERRORS, 1);
            case 3 -> unchecked(setup);
            case 4, 5 -> setup.with(Arg.IO_ERRORS, false).with(Arg.LIMIT, 0);
            case 6, 7, 8, 9 ->
                checked
                        ? setup
                        : setup.with(Arg.UNCHECKED, false).with(Arg.HANDLER, 0).with(Arg.POOL, 0);
            case 11 -> setup.has(Arg.LIMIT) ? setup : offer(setup, Arg.SWAP, dice.below(Arg.SWAP.max() + 1));
            case 10 -> offer(setup, Arg.ORIGIN, origin());
            default -> setup;
        };
    }

    /** Settings that are slow to change last for several programs. Swap devices take turns, so a short run has them all. */
    private Call system(int turn) {
        List<String> devices = List.of("zram", "loop", "brd", "tiny", "file", "one-slot", "loop", "zram-backed");
        Call setup =
                Call.of(CallType.SETUP).with(Arg.SWAP, kernel.anySwapDevice()).with(Arg.READAHEAD, dice.of(0, 0, 1, 2));
        setup = offer(setup, Arg.SWAP, Arg.SWAP.parse(devices.get(turn % devices.size())));
        return offer(setup, Arg.MGLRU, dice.oneIn(4) ? 1 : 0);
    }

    private Call geometry(Call setup) {
        int cont = kernel.contOrder();
        int pmd = kernel.pmdOrder();
        int order = dice.of(2, 2, 3);
        Call small = setup.with(Arg.PAGES, dice.of(4, 4, 8, 8, 16));
        Call large = setup.with(Arg.SMALLER, kernel.has(Feature.MTHP) && dice.oneIn(3));
        // A PMD of 16K pages is 16 times as large, and takes that much longer.
        boolean dear = kernel.pageSize() > 4096;
        Call chosen = switch (dice.weighted(30, 20, 12, dear ? 3 : 22, 13, dear ? 1 : 3)) {
            case 0 -> small;
            case 1 -> large.with(Arg.ORDER, order).with(Arg.PAGES, dice.of(2, 3) << order);
            case 2 -> large.with(Arg.ORDER, cont + dice.of(0, 0, 0, 1)).with(Arg.PAGES, dice.of(2, 2, 3) << cont);
            case 3 -> large.with(Arg.ORDER, pmd).with(Arg.PAGES, 2 << pmd);
            case 4 -> setup.with(Arg.HUGETLB, cont).with(Arg.PAGES, kernel.pageSize() == 4096 ? dice.of(2, 4, 8) : 2);
            default -> setup.with(Arg.HUGETLB, pmd).with(Arg.PAGES, 2);
        };
        return kernel.lacks(chosen, chosen) == null ? chosen : small;
    }

    private Call offer(Call setup, Arg arg, int value) {
        Call changed = setup.with(arg, value);
        return Limits.consistent(changed) && kernel.fitsDisk(changed) && kernel.lacks(changed, changed) == null
                ? changed
                : setup;
    }
}
