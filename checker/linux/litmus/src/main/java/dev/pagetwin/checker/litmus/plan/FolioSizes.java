package dev.pagetwin.checker.litmus.plan;

import static dev.pagetwin.checker.litmus.plan.Plans.firstThatCanRun;

import dev.pagetwin.checker.litmus.syscall.Arg;
import dev.pagetwin.checker.litmus.syscall.Call;
import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.state.Va;
import java.util.ArrayList;
import java.util.List;
import java.util.function.IntFunction;

/**
 * The enabled sizes of anonymous folios: {@code largestOrder} or 0, and with {@code hasSmallerOrders} all from 2 up to
 * it.
 *
 * @param hasPmdSize whether a PMD maps a folio of the largest order
 */
public record FolioSizes(int largestOrder, boolean hasSmallerOrders, boolean hasPmdSize) {
    public static final FolioSizes SMALL = new FolioSizes(0, /* hasSmallerOrders= */ false, /* hasPmdSize= */ false);

    /** Linux has no anonymous folios of order 1. */
    static final int MIN_LARGE_ORDER = 2;

    /** The sizes that a call {@code setup} or {@code thp} enables, with 4K pages. */
    public static FolioSizes of(Call call) {
        int requested = call.get(Arg.ORDER);
        boolean isPmdOrder = requested == Bounds.MAX_ORDER;
        return new FolioSizes(requested < MIN_LARGE_ORDER ? 0 : requested, call.has(Arg.SMALLER), isPmdOrder);
    }

    Plan largestOrderThatCanRun(IntFunction<Plan> plan) {
        List<Plan> plans = new ArrayList<>();
        if (largestOrder > 0 && !hasPmdSize) {
            plans.add(plan.apply(largestOrder));
        }
        for (int lower = largestOrder - 1; hasSmallerOrders && lower >= MIN_LARGE_ORDER; lower--) {
            plans.add(plan.apply(lower));
        }
        return firstThatCanRun(plans.toArray(Plan[]::new));
    }

    static Va alignDown(Va va, int order) {
        return Va.of(va.index() >> order << order);
    }
}
