package dev.pagetwin.checker.jqwik;

import java.util.Comparator;
import java.util.List;
import org.apiguardian.api.API;
import org.junit.platform.engine.FilterResult;
import org.junit.platform.engine.TestDescriptor;
import org.junit.platform.engine.support.descriptor.ClassSource;
import org.junit.platform.engine.support.descriptor.MethodSource;
import org.junit.platform.launcher.PostDiscoveryFilter;

/**
 * Runs the short tests of a {@link LockstepContract} before the long ones. jqwik has no means to order tests, and a
 * filter is the only service of JUnit's launcher that is meant to change the discovered tree.
 *
 * @hidden
 */
@API(status = API.Status.INTERNAL, since = "5.0")
public final class ContractOrder implements PostDiscoveryFilter {
    /** The user's own tests come before these. */
    private static final List<String> ORDER = List.of(
            "fixedCounterexamplesPass", "seededBugsAreAbsent", "searchAgrees", "randomRunsAgree", "everyStateAgrees");

    @Override
    public FilterResult apply(TestDescriptor node) {
        if (node.getSource().orElse(null) instanceof ClassSource
                && node.getChildren().stream().anyMatch(test -> rank(test) >= 0)) {
            node.orderChildren(tests -> tests.stream()
                    .sorted(Comparator.comparingInt(ContractOrder::rank))
                    .toList());
        }
        return FilterResult.included("only the order changes");
    }

    private static int rank(TestDescriptor test) {
        return test.getSource().orElse(null) instanceof MethodSource method
                        && ORDER.contains(method.getMethodName())
                        && LockstepContract.class.isAssignableFrom(method.getJavaClass())
                ? ORDER.indexOf(method.getMethodName())
                : -1;
    }
}
