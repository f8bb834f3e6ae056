package dev.pagetwin.checker.model.twin;

import dev.pagetwin.spec.Result;
import dev.pagetwin.spec.op.Op;
import java.util.List;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * The result of running a list of operations.
 *
 * @param ops the operations executed, up to and including any failing one
 * @param results the specification's result for each
 * @param divergence the failure at the last operation, or null
 */
public record Run(
        List<Op> ops, List<Result> results, @Nullable Divergence divergence) {}
