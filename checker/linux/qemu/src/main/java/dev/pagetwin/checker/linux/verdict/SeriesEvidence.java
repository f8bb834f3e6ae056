package dev.pagetwin.checker.linux.verdict;

import dev.pagetwin.checker.common.result.TestResult;
import dev.pagetwin.checker.common.stop.Unsupported;
import dev.pagetwin.checker.common.text.Phrases;
import dev.pagetwin.checker.linux.series.patch.OrderingChange;
import java.util.List;

/**
 * The {@link Evidence} for a series that changes memory ordering, or locking, for which a kernel with lockdep is built.
 */
public sealed interface SeriesEvidence extends Evidence {
    /** With lockdep enabled, the kernel compiles without the series, but not with it. */
    record LockdepCompileError(List<String> compilerOutput) implements SeriesEvidence {

        @Override
        public String test() {
            return "lockdep";
        }

        @Override
        public String message() {
            return "does not build with CONFIG_PROVE_LOCKING";
        }

        @Override
        public TestResult addDetails(TestResult result) {
            return result.withDetail(String.join("\n", compilerOutput));
        }
    }

    /** The build with lockdep was interrupted, or hit a limit of the host. */
    record LockdepBuildStopped(Unsupported limit) implements SeriesEvidence {

        @Override
        public String test() {
            return "lockdep";
        }

        @Override
        public String message() {
            return "the build with lockdep did not finish";
        }

        @Override
        public TestResult addDetails(TestResult result) {
            return result.withDetail(String.valueOf(limit.getMessage()));
        }
    }

    /** The series changes memory barriers or marked accesses such as {@code READ_ONCE}, which QEMU cannot test. */
    record ChangedOrdering(List<OrderingChange> changes) implements SeriesEvidence {
        private static final int MAX_PRIMITIVES_NAMED = 3;

        @Override
        public String test() {
            return "memory ordering";
        }

        @Override
        public String message() {
            List<String> primitives =
                    changes.stream().map(OrderingChange::primitive).distinct().toList();
            return "memory ordering was not tested (" + Phrases.first(MAX_PRIMITIVES_NAMED, primitives) + ")";
        }
    }
}
