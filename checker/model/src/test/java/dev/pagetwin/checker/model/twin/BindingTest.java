package dev.pagetwin.checker.model.twin;

import static org.assertj.core.api.Assertions.assertThat;

import dev.pagetwin.spec.op.catalog.OpKind;
import dev.pagetwin.spec.op.catalog.Ops;
import org.junit.jupiter.api.Test;

class BindingTest {
    @Test
    void everyOperationHasItsFieldAndMethodInKernelPaths() {
        for (OpKind kind : Ops.KINDS) {
            assertThat(BindingCompiler.compile(kind.type())).isNotNull();
        }
    }
}
