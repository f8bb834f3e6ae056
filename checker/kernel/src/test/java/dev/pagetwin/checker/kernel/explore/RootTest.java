package dev.pagetwin.checker.kernel.explore;

import static org.assertj.core.api.Assertions.assertThat;

import dev.pagetwin.spec.syscall.Arg;
import dev.pagetwin.spec.syscall.Call;
import dev.pagetwin.spec.syscall.CallType;
import dev.pagetwin.spec.syscall.Program;
import java.util.List;
import org.junit.jupiter.api.Test;

/** The rows of {@code roots.txt}, and the calls that follow them. */
class RootTest {
    private static final List<Root> ROOTS = Root.all(FakeSearch.FEATURES);

    private static Root root(String name) {
        return ROOTS.stream()
                .filter(root -> root.name().equals(name))
                .findFirst()
                .orElseThrow();
    }

    private static Alphabet alphabet(Root root, Program path) {
        return new Alphabet(FakeSearch.FEATURES, root, path);
    }

    /** A call that the specification leaves open leads to no state. */
    @Test
    void everyRootEndsWithADefinedCall() {
        assertThat(ROOTS).allSatisfy(root -> {
            Job last = root.job(Job.Checks.JUDGE);
            assertThat(root.program().defined()).isEqualTo(root.program());
            assertThat(alphabet(root, last.from().path()).move(last.calls().get(0)))
                    .matches(move -> !move.open(), "is defined");
        });
    }

    @Test
    void aTripEndsWithStoresOnlyWhereUserfaultfdIsRegistered() {
        for (Root root : List.of(root("anon"), root("anon-protected"))) {
            List<Call> trip = root.trip(Alphabet.after(root.program()));
            assertThat(trip.get(trip.size() - 1).type())
                    .isEqualTo(root.name().equals("anon") ? CallType.READ : CallType.STORE);
        }
    }

    @Test
    void swapIoEndsBeforeTheEffectOfDirectIoIsObserved() {
        Root root = root("anon-untagged");
        State state = new State(root, root.program(), 0, List.of(), "");
        for (String call : List.of("direct.read", "direct.write", "store")) {
            Alphabet.Move move = alphabet(root, root.program()).move(Call.parse(call));
            List<Call> calls = Expander.whole(state, move, true).calls();
            assertThat(calls.get(root.program().calls().size() + 1).type())
                    .isEqualTo(call.equals("store") ? CallType.OBSERVE : CallType.SLEEP);
        }
    }

    @Test
    void theFolioCanMoveToTheTargetOfItsRoot() {
        Root root = root("cont-movable");
        assertThat(alphabet(root, root.program()).all())
                .filteredOn(call -> call.type() == CallType.UFFD_MOVE)
                .contains(Call.parse("uffd.move va=0 len=16 to=16"))
                .allMatch(call -> call.va() < root.size());
    }

    @Test
    void onlyAVmaInWpModeCanLoseThatMode() {
        for (Root root : List.of(root("anon"), root("anon-protected"))) {
            assertThat(alphabet(root, root.program()).builders().stream().anyMatch(call -> call.has(Arg.ENDS_WP)))
                    .isEqualTo(root.name().equals("anon-protected"));
        }
    }
}
