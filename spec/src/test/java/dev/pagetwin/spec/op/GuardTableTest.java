package dev.pagetwin.spec.op;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;

import dev.pagetwin.spec.Walk;
import dev.pagetwin.spec.id.Rejection;
import dev.pagetwin.spec.op.PathTest.Row;
import dev.pagetwin.spec.op.catalog.OpKind;
import dev.pagetwin.spec.op.catalog.Ops;
import dev.pagetwin.spec.preset.Preset;
import dev.pagetwin.spec.preset.Presets;
import java.io.File;
import java.lang.reflect.Constructor;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The tables of the path tests together leave nothing out. */
class GuardTableTest {
    private static final List<Row> ROWS = new ArrayList<>();

    /** Collects the tables of all subclasses of {@link PathTest}, in every chapter. */
    @BeforeAll
    static void collectRows() throws Exception {
        Path directory =
                Path.of(PathTest.class.getResource("PathTest.class").toURI()).getParent();
        try (Stream<Path> files = Files.walk(directory)) {
            for (Path file : files.filter(path -> path.toString().endsWith("Test.class"))
                    .sorted()
                    .toList()) {
                String name = directory
                        .relativize(file)
                        .toString()
                        .replace(".class", "")
                        .replace(File.separatorChar, '.');
                Class<?> type = Class.forName(PathTest.class.getPackageName() + "." + name);
                if (type.getSuperclass() == PathTest.class) {
                    Constructor<?> constructor = type.getDeclaredConstructor();
                    constructor.setAccessible(true);
                    ROWS.addAll(((PathTest) constructor.newInstance()).rejections());
                }
            }
        }
    }

    private static String pair(String kind, Rejection rejection) {
        return kind + " " + rejection.text();
    }

    @Test
    void everyRejectionIsGivenSomewhere() {
        assertThat(ROWS.stream().map(Row::expected).distinct())
                .containsExactlyInAnyOrderElementsOf(Arrays.asList(Rejection.values()));
    }

    @Test
    void everyOperationDeclaresTheRejectionsThatAreTested() {
        for (OpKind kind : Ops.KINDS) {
            Set<Rejection> tested = ROWS.stream()
                    .filter(row -> row.kind().equals(kind.name()))
                    .map(Row::expected)
                    .collect(Collectors.toCollection(TreeSet::new));
            assertThat(tested)
                    .as("the rejections of %s in a subclass of PathTest", kind)
                    .isNotEmpty();
            String names = tested.stream().map(Rejection::name).collect(Collectors.joining(" "));
            assertThatCode(() -> assertThat(kind.rejections()).hasSameElementsAs(tested))
                    .as("by the path tests, rejections.txt needs the row '%s %s'", kind, names)
                    .doesNotThrowAnyException();
        }
    }

    private static Set<String> declared() {
        Set<String> pairs = new TreeSet<>();
        Ops.KINDS.forEach(kind -> kind.rejections().forEach(rejection -> pairs.add(pair(kind.name(), rejection))));
        return pairs;
    }

    /** Many short runs that try each kind of operation in every state cover more than long ones. */
    @Test
    @Tag("slow")
    void everyRejectionInARandomRunIsDeclared() {
        Set<String> seen = new TreeSet<>();
        for (Preset preset : Presets.forRandomTests()) {
            for (long seed = 1; seed <= 16; seed++) {
                rejectedInARandomRun(preset, seed, seen);
            }
        }
        assertThat(seen).hasSizeGreaterThan(500);
        assertThat(declared()).containsAll(seen);
    }

    private static void rejectedInARandomRun(Preset preset, long seed, Set<String> seen) {
        Walk walk = new Walk(preset, seed);
        for (int i = 0; i < 50; i++) {
            walk.step();
            for (List<Op> kind : Walk.alphabet(preset)) {
                Op op = kind.isEmpty() ? null : kind.get(walk.random().nextInt(kind.size()));
                Rejection rejection = op == null ? null : op.guard(walk.machine());
                if (rejection != null) {
                    seen.add(pair(Ops.kindOf(op).name(), rejection));
                }
            }
        }
    }
}
