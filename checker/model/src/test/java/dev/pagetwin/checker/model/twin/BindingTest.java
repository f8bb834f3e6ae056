package dev.pagetwin.checker.model.twin;

import static org.assertj.core.api.Assertions.assertThat;

import dev.pagetwin.spec.op.OpKind;
import dev.pagetwin.spec.op.Ops;
import org.junit.jupiter.api.Test;

class BindingTest {
    @Test
    void everyOperationHasItsFieldAndMethodInKernelPaths() {
        for (OpKind kind : Ops.KINDS) {
            assertThat(BindingCompiler.compile(kind.type())).isNotNull();
        }
    }
}
