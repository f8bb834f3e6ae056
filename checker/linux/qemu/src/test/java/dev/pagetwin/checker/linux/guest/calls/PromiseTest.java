package dev.pagetwin.checker.linux.guest.calls;

import static org.assertj.core.api.Assertions.assertThat;

import dev.pagetwin.checker.litmus.syscall.Arg;
import dev.pagetwin.checker.litmus.syscall.Call;
import dev.pagetwin.checker.litmus.syscall.CallType;
import dev.pagetwin.checker.litmus.syscall.Program;
import dev.pagetwin.checker.litmus.syscall.compat.Compatibility;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

public class PromiseTest {
    /** These calls use no page under test, so no strategy draws them. */
    public static final Set<CallType> ONLY_IN_PROMISES = EnumSet.range(CallType.MTE_STATE, CallType.MTE_REFUSAL);

    @Test
    void promisesCoverEveryArgumentOfCallsThatAreNeverDrawn() {
        List<Call> calls = Promise.ALL.stream()
                .flatMap(promise -> promise.programs().stream())
                .flatMap(program -> program.calls().stream())
                .toList();
        for (CallType type : ONLY_IN_PROMISES) {
            type.args().stream()
                    .filter(arg -> !Arg.COMMON.contains(arg))
                    .forEach(arg -> assertThat(calls.stream()
                                    .filter(call -> call.type() == type)
                                    .map(call -> arg.text(call.get(arg))))
                            .as("%s %s", type, arg)
                            .matches(used -> used.containsAll(arg.words())));
        }
    }

    static List<Promise> promises() {
        return Promise.ALL;
    }

    @ParameterizedTest(name = "{index}")
    @MethodSource("promises")
    void hasARuleABugAndDefinedProgramsOrSaysWhyNot(Promise promise) throws Exception {
        if (promise.programs().isEmpty()) {
            assertThat(promise.gap()).isNotEmpty();
            assertThat(promise.rule() + promise.bug()).isEmpty();
            return;
        }
        String[] rule = promise.rule().split("\\.");
        if (promise.needsBase()) {
            assertThat(promise.rule()).isEqualTo(Compatibility.class.getSimpleName());
        } else {
            Class<?> owner = Class.forName(Call.class.getPackageName() + "." + rule[0]);
            assertThat(owner.getDeclaredField(rule[1]).getType().getSimpleName())
                    .isEqualTo("Rule");
        }
        assertThat(Files.readAllLines(Path.of("../bench/cases.toml"))).contains("[" + promise.bug() + "]");
        promise.programs()
                .forEach(program -> assertThat(program.withoutUndefinedCalls()).isEqualTo(program));
    }

    @Test
    void aCallIsMadeWithEachChoice() {
        assertThat(Promise.ALL)
                .flatExtracting(Promise::programs)
                .contains(Program.parse("setup; mte.access tag=2; mte.access tag=2 enable=yes;"
                        + " mte.access tag=2 by=store; mte.access tag=2 by=store enable=yes"));
    }

    @Test
    void eachSelfContainedCallNamesAPromise() {
        assertThat(Promise.ALL)
                .flatExtracting(Promise::programs)
                .flatExtracting(Program::calls)
                .filteredOn(call -> ONLY_IN_PROMISES.contains(call.type()))
                .allMatch(call -> Promise.testedBy(call) != null);
    }

    @Test
    void eachAddressOfEachCallGetsATag() {
        List<Call> calls = TaggedCalls.programs().stream()
                .flatMap(program -> program.calls().stream())
                .toList();
        for (CallType type : CallType.values()) {
            assertThat(calls.stream().anyMatch(call -> call.type() == type && call.has(Arg.VA_TAG)))
                    .isEqualTo(type.passesAddress());
            assertThat(calls.stream().anyMatch(call -> call.type() == type && call.has(Arg.TO_TAG)))
                    .isEqualTo(type.takes(Arg.TO));
        }
    }
}
