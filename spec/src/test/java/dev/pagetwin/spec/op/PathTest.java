package dev.pagetwin.spec.op;

import static org.assertj.core.api.Assertions.assertThat;

import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.Scenario;
import dev.pagetwin.spec.id.Rejection;
import dev.pagetwin.spec.op.catalog.Ops;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.TestFactory;

/**
 * The base class for the tests of one kernel path, with a table of its guards' rejections. Where two guards would say
 * no, the situation names both reasons, and the table says which one is given.
 */
public abstract class PathTest {
    /** An operation, a state, and the rejection expected there. */
    public record Row(Op op, String situation, Machine machine, Rejection expected) {
        String kind() {
            return Ops.kindOf(op).name();
        }
    }

    /** The table: every rejection of every operation of this path. */
    protected abstract List<Row> rejections();

    /** A row of the table, the expected answer last. */
    protected static Row row(Op op, String situation, Scenario scenario, Rejection expected) {
        return new Row(op, situation, scenario.machine(), expected);
    }

    @TestFactory
    public Stream<DynamicTest> rejects() {
        return rejections().stream()
                .map(row -> DynamicTest.dynamicTest(
                        row.op() + ", " + row.situation() + ": "
                                + row.expected().text(),
                        () -> Scenario.from(row.machine()).rejects(row.op(), row.expected())));
    }

    @TestFactory
    public Stream<DynamicTest> everyStateInTheTableIsConsistent() {
        return rejections().stream()
                .map(row -> DynamicTest.dynamicTest(
                        row.situation(),
                        () -> assertThat(Scenario.broken(row.machine())).isEmpty()));
    }
}
