package dev.pagetwin.checker.jqwik;

import java.util.List;
import java.util.Optional;
import java.util.function.UnaryOperator;
import net.jqwik.engine.descriptor.PropertyMethodDescriptor;
import org.apiguardian.api.API;
import org.junit.platform.engine.FilterResult;
import org.junit.platform.engine.TestDescriptor;
import org.junit.platform.engine.TestSource;
import org.junit.platform.engine.support.descriptor.AbstractTestDescriptor;
import org.junit.platform.engine.support.descriptor.MethodSource;
import org.junit.platform.launcher.PostDiscoveryFilter;

/**
 * Shows the other filters each test that a class inherits from pagetwin under that class's name. jqwik names it after
 * the contract, so {@code -Dtest=MyTest#method} would match nothing, and pass. jqwik can run only its own descriptors,
 * so they return once their stand-ins have been filtered.
 *
 * @hidden
 */
@API(status = API.Status.INTERNAL, since = "5.1")
public final class InheritedTestNames implements PostDiscoveryFilter {
    /** The launcher visits a class, and then its tests in order. It asks a service before the build tool's filters. */
    @Override
    public FilterResult apply(TestDescriptor node) {
        if (node instanceof LastChild) {
            replaceChildren(
                    node.getParent().orElseThrow(), child -> child instanceof StandIn standIn ? standIn.test : child);
            return FilterResult.excluded("it is no test");
        }
        if (node.getChildren().stream().anyMatch(InheritedTestNames::isInherited)) {
            replaceChildren(node, child -> isInherited(child) ? new StandIn((PropertyMethodDescriptor) child) : child);
            node.addChild(new LastChild(node));
        }
        return FilterResult.included("only the names change");
    }

    private static void replaceChildren(TestDescriptor parent, UnaryOperator<TestDescriptor> change) {
        for (TestDescriptor child : List.copyOf(parent.getChildren())) {
            parent.removeChild(child);
            parent.addChild(change.apply(child));
        }
    }

    private static boolean isInherited(TestDescriptor node) {
        return node instanceof PropertyMethodDescriptor test
                && test.getTargetMethod().getDeclaringClass() != test.getContainerClass()
                && test.getTargetMethod().getDeclaringClass().getPackageName().startsWith("dev.pagetwin.");
    }

    private static final class StandIn extends PropertyMethodDescriptor {
        private final PropertyMethodDescriptor test;

        StandIn(PropertyMethodDescriptor test) {
            super(test.getUniqueId(), test.getTargetMethod(), test.getContainerClass(), test.getConfiguration());
            this.test = test;
        }

        @Override
        public Optional<TestSource> getSource() {
            return Optional.of(MethodSource.from(getContainerClass(), getTargetMethod()));
        }
    }

    private static final class LastChild extends AbstractTestDescriptor {
        LastChild(TestDescriptor parent) {
            super(parent.getUniqueId().append("pagetwin", "last"), "last");
        }

        @Override
        public Type getType() {
            return Type.CONTAINER;
        }
    }
}
