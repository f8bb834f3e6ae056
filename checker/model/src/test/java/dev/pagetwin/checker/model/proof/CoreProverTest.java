package dev.pagetwin.checker.model.proof;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.pagetwin.checker.model.fixture.Needs;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The prover's verdicts and refusals, on a toy core whose set {@code bad} must stay empty. */
@Needs("z3")
class CoreProverTest {
    private static final String INVARIANT = "public boolean safe() { return bad.stream().count() == 0; }";
    private static final String STEP = "public void fill(int n) { set.add(n); map.put(n, n); }";

    @TempDir
    private Path temp;

    private CoreSource toy(String members, String lemmas) throws IOException {
        String core = """
                package dev.pagetwin.spec.core;
                import static dev.pagetwin.spec.core.StepDisabled.*;
                import java.util.*;
                public record Toy(Set<Integer> bad, Set<Integer> set, Map<Integer, Integer> map, Set<Integer> layout) {
                %s
                }
                """;
        return new CoreSource(
                Files.writeString(temp.resolve("Toy.java"), core.formatted(members)),
                Files.writeString(
                        temp.resolve("Lemmas.java"), "package dev.pagetwin.spec.core; class Lemmas {" + lemmas + "}"));
    }

    private CoreProver.Conclusion prove(String members, String lemmas) throws IOException {
        try (CoreSource source = toy(members, lemmas)) {
            return new CoreProver(source, CoreProver.WORK_LIMIT).prove();
        }
    }

    private static String withStep(String body) {
        return INVARIANT + STEP + "public void never(int n) { require(false); bad.add(n); }"
                + "public void step(int n, Set<Integer> given) {" + body + "}";
    }

    @ParameterizedTest
    @CsvSource(delimiter = '#', commentCharacter = '\\', textBlock = """
                    n = 1;                                                     # of the kind ASSIGNMENT
                    int m; bad.add(n);                                         # of the kind VARIABLE
                    set.add(n + 1);                                            # of the kind PLUS
                    while (set.contains(n)) {}                                 # of the kind WHILE_LOOP
                    throw new Error();                                         # of the kind THROW
                    long wide = n;                                             # the type long
                    require(required(map.get(n)) == required(map.get(0)));     # two references
                    require(set.contains(true));                               # a Bool in place of a Int
                    require(set.stream().count() == 2);                        # anything but 0 or 1
                    int unboxed = map.get(n);                                  # may be null
                    map.put(n, null);                                          # may be null
                    set.add(map.get(n));                                       # may be null
                    require(map.get(n).equals(n));                             # may be null
                    require(set.stream().anyMatch(map.get(n)::equals));        # may be null
                    Objects.requireNonNull(map.get(n));                        # Objects.requireNonNull
                    map.remove(n, n);                                          # the method remove of map
                    map.keySet().add(n);                                       # the method add of map
                    require(set.equals(bad));                                  # the method equals of set
                    require(set.removeIf(m -> m > 0));                         # no boolean, int, id or record
                    set.stream().findFirst();                                  # the method findFirst
                    given.add(n);                                              # a change of an argument
                    require(set.stream().anyMatch(bad::add));                  # a change of bad in
                    var later = set.stream();                                  # in the variable later
                    for (int m : set) { set.remove(m); }                       # while it iterates
                    for (int m : given) { if (set.contains(n)) set.add(m); }   # depend on each other
                    for (int m : map.values()) { set.add(m); }                 # anything but the keys
                    for (int m : given) { return; }                            # a return in a loop
                    set.removeIf(m -> set.contains(n));                        # reads the set that it changes
                    step(n, given);                                            # the recursion of step
                    """)
    void refusesAStatement(String body, String reason) {
        assertThatThrownBy(() -> prove(withStep(body), ""))
                .isInstanceOf(UnsupportedJava.class)
                .hasMessageStartingWith("Toy.java:5: ")
                .hasMessageContaining(reason);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '#', commentCharacter = '\\', textBlock = """
                    record R(int n) { R { n = 0; } }                                   # explicit <init> of R
                    record R(int n) { public int n() { return 0; } }                   # explicit n of R
                    record R(int n) { boolean equals(R other) { return true; } }       # explicit equals of R
                    public Toy { set = bad; }                                          # explicit <init> of Toy
                    static { }                                                         # an initializer
                    interface I { default void act() {} }                              # a member of the interface
                    interface I {} public void step(I open) {}                         # is not sealed
                    static int state; public void step() { set.add(state); }           # neither a constant nor
                    public void step(String text) {}                                   # the type java.lang.String
                    public void step(List<Integer> list) {}                            # the type java.util.List
                    public Boolean boxedInvariant() { return false; }                  # which is no step
                    void hiddenStep(int n) { bad.add(n); }                             # which is no step
                    public boolean query(int n) { return bad.add(n); }                 # a change of bad in
                    public boolean invariant() { return set.add(0); }                  # a change of set in
                    """)
    void refusesAMember(String member, String reason) {
        assertThatThrownBy(() -> prove(INVARIANT + STEP + member, ""))
                .isInstanceOf(UnsupportedJava.class)
                .hasMessageContaining(reason);
    }

    @Test
    void refusesWhatWouldProveNothing() {
        assertThatThrownBy(() -> prove(INVARIANT, "")).hasMessageEndingWith("a core without steps");
        assertThatThrownBy(() -> prove(STEP, "")).hasMessageEndingWith("a core without invariants");
        assertThatThrownBy(() -> prove(INVARIANT + STEP, "static boolean lemma() { return false; }"))
                .hasMessageContaining("no lemma");
    }

    /** After the statements, the condition is always true. The second proof shows that it is reached. */
    @ParameterizedTest
    @CsvSource(delimiter = '#', commentCharacter = '\\', textBlock = """
                    set.remove(n);                                  # set.add(n)
                    set.add(n);                                     # set.remove(n) && !set.remove(n)
                    map.put(n, 1);                                  # required(map.put(n, -2)) == 1
                    map.remove(n);                                  # map.getOrDefault(n, 7) == 7
                    Set<Integer> alias = set; alias.add(n);         # set.contains(n)
                    if (n < 0) return;                              # n >= 0
                    set.remove(n); require(n > 0 || set.add(n));    # set.contains(n) == n <= 0
                    set.add(1); set.add(2); set.add(3);             # set.stream().count() > 1
                    set.removeIf(m -> m > 0); set.add(0);           # set.contains(0) && !set.contains(1)
                    for (int m : given) { set.add(m); }             # given.stream().allMatch(set::contains)
                    """)
    void knowsWhatAStatementDoes(String statements, String condition) throws IOException {
        assertThat(prove(withStep(statements + "if (!(" + condition + ")) bad.add(n);"), "")
                        .failure())
                .isNull();
        assertThat(prove(withStep(statements + "if (" + condition + ") bad.add(n);"), "")
                        .failure())
                .startsWith("the step step may break safe");
    }

    /** Java's contract for streams lets each of these steps reach its last statement. */
    @ParameterizedTest
    @CsvSource(delimiter = '#', commentCharacter = '\\', textBlock = """
                    int first = set.stream().findAny().orElse(0); require(first != set.stream().findAny().orElse(0));
                    require(set.contains(n) && !map.containsKey(n) && set.stream().anyMatch(m -> required(map.get(m)) > 0));
                    """)
    void assumesNoOrderOfAStream(String statement) throws IOException {
        assertThat(prove(withStep(statement + "bad.add(n);"), "").proved()).isFalse();
    }

    @Test
    void aHelperNamedRequireIsNoPrecondition() throws IOException {
        String members = "private void require(boolean ignored) {}" + withStep("");
        assertThat(prove(members, "").failure()).startsWith("the step never may break safe");
    }

    @Test
    void aMissingValueMakesAnInvariantFalse() throws IOException {
        String invariant = "public boolean found() { return required(map.get(0)) == 0 || true; }";
        assertThat(prove(STEP + invariant, "").failure()).startsWith("the start may break found");
    }

    @Test
    void onlyTheTablesThatStepsChangeStartEmpty() throws IOException {
        assertThat(prove(withStep(""), ""))
                .hasToString("proved: 4 obligations, from any state with empty [bad, map, set]");
        assertThat(prove(withStep(""), "static boolean lemma(Toy toy) { return !toy.layout().contains(0); }")
                        .failure())
                .isEqualTo("the start may break lemma (Z3: sat)");
    }

    @Test
    void unknownIsAFailure() throws IOException {
        try (CoreSource source = toy(withStep(""), "")) {
            assertThat(new CoreProver(source, /* workLimit= */ 1).prove().failure())
                    .endsWith("(Z3: unknown)");
        }
    }
}
