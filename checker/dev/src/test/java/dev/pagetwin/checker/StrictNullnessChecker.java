package dev.pagetwin.checker;

import javax.annotation.processing.SupportedOptions;
import org.checkerframework.checker.nullness.NullnessAnnotatedTypeFactory;
import org.checkerframework.checker.nullness.NullnessChecker;
import org.checkerframework.checker.nullness.NullnessVisitor;
import org.checkerframework.common.basetype.BaseTypeVisitor;
import org.checkerframework.dataflow.cfg.node.Node;

/**
 * The Nullness Checker, for which {@code Map.get} may always return null. The stock checker analyses every file a
 * second time to learn which keys are present, and trusts a key even after it was removed. {@code -AassumeKeyFor}
 * switches that analysis off, and this class takes back what the option would assume.
 */
@SupportedOptions({"assumeKeyFor", "invocationPreservesArgumentNullness"})
public final class StrictNullnessChecker extends NullnessChecker {
    @Override
    protected BaseTypeVisitor<?> createSourceVisitor() {
        return new NullnessVisitor(this) {
            @Override
            public NullnessAnnotatedTypeFactory createTypeFactory() {
                return new NullnessAnnotatedTypeFactory(checker) {
                    @Override
                    public boolean isMapGet(Node node) {
                        return false;
                    }
                };
            }
        };
    }
}
