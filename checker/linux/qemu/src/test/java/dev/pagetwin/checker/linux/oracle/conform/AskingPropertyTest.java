package dev.pagetwin.checker.linux.oracle.conform;

import static org.assertj.core.api.Assertions.assertThat;

import dev.pagetwin.checker.litmus.AnyCalls;
import dev.pagetwin.checker.litmus.ClaimCheck;
import dev.pagetwin.checker.litmus.Litmus;
import dev.pagetwin.checker.litmus.OutcomeTable;
import dev.pagetwin.checker.litmus.check.DesignColumn;
import dev.pagetwin.checker.litmus.syscall.Call;
import dev.pagetwin.checker.litmus.syscall.CallType;
import dev.pagetwin.checker.litmus.syscall.Memory;
import dev.pagetwin.checker.litmus.syscall.Program;
import dev.pagetwin.checker.litmus.syscall.Step;
import java.util.List;
import java.util.StringJoiner;
import java.util.stream.Stream;
import net.jqwik.api.AfterFailureMode;
import net.jqwik.api.Arbitraries;
import net.jqwik.api.Arbitrary;
import net.jqwik.api.Assume;
import net.jqwik.api.Combinators;
import net.jqwik.api.EdgeCasesMode;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.PropertyDefaults;
import net.jqwik.api.Provide;
import net.jqwik.api.Tag;
import net.jqwik.api.lifecycle.AfterContainer;

/** Asking never changes the answer: {@code observe}, {@code show} and counters leave each claim as it was. */
@PropertyDefaults(edgeCases = EdgeCasesMode.NONE, afterFailure = AfterFailureMode.RANDOM_SEED)
class AskingPropertyTest {
    private static final List<String> PAGE_CLAIMS =
            List.of("present", "swapbacked", "dirty", "write", "exclusive", "swapcache");
    private static final List<String> COUNTERS = List.of("vmstat.pswpout", "vmstat.pgreuse", "tlbi", "instructions");
    private static StockColumn kernel;

    /** @param place selects the call that gets a counter, and after which the pages are observed */
    record Question(RandomLitmus random, int place, String counter) {
        Litmus test(boolean asks) {
            Program program = random.program();
            int asked = place % program.calls().size();
            StringJoiner text = new StringJoiner("\n").add(program.setup().toString());
            Memory memory = Memory.initial(program.setup());
            for (int i = 0; i < program.calls().size(); i++) {
                Call call = program.calls().get(i);
                memory = new Step(call).predictVmas(memory);
                text.add("call" + i + ": " + call);
                claimsOn(call, "call" + i).forEach(text::add);
                if (asks && i == asked) {
                    text.add("show call" + i + ":" + counter);
                    AnyCalls.onAllPages(memory, Call.of(CallType.OBSERVE))
                            .forEach(observe -> text.add(observe.toString()));
                }
            }
            return Litmus.parse("asking.litmus", text.toString());
        }

        private static List<String> claimsOn(Call call, String label) {
            List<String> terms = switch (call.type()) {
                case OBSERVE -> PAGE_CLAIMS;
                case READ -> List.of("data=1", "tag=1");
                default -> List.of("result=0");
            };
            return terms.stream()
                    .flatMap(term -> Stream.of("require ", "exists ").map(kind -> kind + label + ":" + term))
                    .toList();
        }

        @Override
        public String toString() {
            return test(/* asks= */ true).text();
        }
    }

    @AfterContainer
    static void shutDown() {
        if (kernel != null) {
            kernel.close();
            kernel = null;
        }
    }

    @Provide
    Arbitrary<Question> questions() {
        return Combinators.combine(
                        RandomLitmus.small(), Arbitraries.integers().between(0, 100), Arbitraries.of(COUNTERS))
                .as(Question::new);
    }

    @Property(seed = "1", tries = 30)
    @Tag("slow")
    void onTheModel(@ForAll("questions") Question question) {
        DesignColumn plain = ConformancePropertyTest.onModel(question.test(false));
        Assume.that(!plain.table().test().cases().isEmpty());

        assertThat(unmetClaims(
                        ConformancePropertyTest.onModel(question.test(true)).table()))
                .isEqualTo(unmetClaims(plain.table()));
    }

    @Property(seed = "1", tries = 8)
    @Tag("qemu")
    void onAKernel(@ForAll("questions") Question question) {
        if (kernel == null) {
            kernel = new StockColumn("6.12");
        }
        assertThat(unmetClaims(kernel.table(question.test(true))))
                .isEqualTo(unmetClaims(kernel.table(question.test(false))));
    }

    private static List<String> unmetClaims(OutcomeTable<?> table) {
        return ClaimCheck.unmetIn(table, /* namesCases= */ false).stream()
                .map(unmet -> unmet.claim().text() + ": " + unmet.cause())
                .toList();
    }
}
