package dev.pagetwin.checker.litmus.plan;

import static org.assertj.core.api.Assertions.assertThat;

import dev.pagetwin.spec.op.catalog.OpKind;
import dev.pagetwin.spec.op.catalog.Ops;
import org.junit.jupiter.api.Test;

class KnownOperationsTest {
    @Test
    void everyNameIsAnOperation() {
        assertThat(Ops.KINDS).extracting(OpKind::name).containsAll(KnownOperations.LISTED.names());
    }
}
