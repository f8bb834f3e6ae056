package dev.pagetwin.checker.linux.series.reuse;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** In the examples, {@code «old|new»} is a change, and {@code §} ends the precompiled headers. */
class TranslationUnitTest {
    private final ChangedHeaders headers = new ChangedHeaders(name -> name);
    private final Preprocessed.Parser parser = new Preprocessed.Parser(name -> name);

    @BeforeEach
    void changeHeader() {
        headers.add("mm.h", "", "");
    }

    private static String before(String example) {
        return example.replaceAll("(?s)«(.*?)\\|.*?»", "$1");
    }

    private static String after(String example) {
        return example.replaceAll("(?s)«.*?\\|(.*?)»", "$1");
    }

    private TranslationUnit unit(String code) throws MustCompile {
        TranslationUnit unit = null;
        for (String part : code.split("§")) {
            unit = TranslationUnit.of(unit, parser.parse("# 1 \"mm.h\"\n" + part));
        }
        return unit;
    }

    private Fingerprints fingerprints(String code) throws MustCompile {
        Fingerprints fingerprints = null;
        for (String part : code.split("§")) {
            fingerprints = Fingerprints.of(fingerprints, parser.parse("# 1 \"mm.h\"\n" + part));
        }
        return fingerprints;
    }

    private MovedLines compare(String example) throws MustCompile {
        return unit(after(example)).requireSameCodeAs(unit(before(example)), headers);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "static inline int f(void) { return «1|2»; } static inline int g(void) { return f(); } § void *p = g;",
                "static inline int f(void); void *p = f; § static inline int f(void) { return «1|2»; }",
                "static inline «int|long» f(void) { return 1; } int size = sizeof(f());",
                "static inline __attribute__((__used__)) int f(void) { return «1|2»; }",
                "static inline void f(void) { static int x __attribute__((used)) = «1|2»; }",
                "static inline int f(void) { return «1|2»; } int g(void) __attribute__((alias(\"f\")));",
                "static inline void f(void) {\n#pragma pack(«1|2»)\n}",
                "static inline struct s { «int|long» x; } *f(void) { return 0; }",
                "extern inline int f(void) { return «1|2»; }",
                "void *memcpy(void) asm(\"«a|b»\");",
                "«int|long» f(void), g(void); void *p = f;",
                "«|void (*hook)(void);»",
                "«|int defined;»",
                "int f(void) {\n# 1 \"body.h\" 1\nreturn g(«1|2»);\n# 3 \"mm.h\" 2\n}",
                "struct s { «int|long» x; };",
                "int f(int a) { return a «+ ++|++ +» a; }",
                "int f(void) { «|\n» return 1; }",
                "int f(void) { asm(\".short «1|2»;\"); }",
                "int a; «|\n» int b;",
                "int a = PAGETWIN_COUNTER;",
                "char *a = \"id_PAGETWIN_COUNTER\";",
                "void id_PAGETWIN_COUNTER(void) {}",
                "«|# 1 \"new.h\" 1»\n",
                "«|static inline int f(void) {»",
                "«|\n»int f(void) { return __builtin_LINE(); }",
                "static inline void f(void) { «|extern void g(void) __attribute__((noreturn));» }",
                "static inline void f(void) { «|void g(void) asm(\"h\");» }",
                "static inline void f(void) { «|extern int v asm(\"w\");» }",
                "static inline void f(void) { «|%> int x = 1; void g(void) <%» }",
                "static inline void f(void) { «|R\"(\")\"; } int x = 1; void g(void) { R\"(\")\";» }",
                "«|char *stpcpy(char *, const char *);»",
                "«|struct s (*defined);»"
            })
    void compilesWhatMayChangeTheObject(String example) {
        assertThrows(MustCompile.class, () -> compare(example));
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "static inline __attribute__((cold)) int *f(void) { return «0|'}'»; } static inline void g(void) { f(); }",
                "static inline int f(void) { «|extern void a_PAGETWIN_COUNTER(void); asm volatile(\"\"); *g() = 1;» return h(); }",
                "«|extern struct page *added(int order) __attribute__((cold)); extern int knob;»",
                "int id_PAGETWIN_COUNTER __attribute__((error(\"PAGETWIN_COUNTER\")));"
            })
    void onlyMovesTheLinesAfterAnUnusedChange(String example) throws MustCompile {
        MovedLines moved = compare(example + "\nstruct s {«|\n» int x; };\nint main(void)\n{}");
        assertEquals(5, moved.newLineNumber("mm.h", 4));
        assertEquals(4, moved.newLineNumber("other.h", 4));
        assertThrows(MustCompile.class, () -> moved.newLineNumber("mm.h", 9));
        assertThrows(MustCompile.class, () -> moved.applyTo(new byte[0]));
    }

    @Test
    void checksAnUnusedCallerOnlyIfTheSignatureChanges() throws MustCompile {
        String caller = " § static inline void g(void) { f(); }";
        Fingerprints base = fingerprints("static inline void f(void) {}" + caller);
        assertThat(fingerprints("static inline void f(void) { return; }" + caller)
                        .newSince(base))
                .isEmpty();
        assertThat(fingerprints("static inline void f(int x) {}" + caller).newSince(base))
                .hasSize(1);
    }

    @Test
    void checksTheUsersOfAStructThatOnlyAnUnusedPrototypeDeclared() throws MustCompile {
        String example = "«struct s *f(void);| » § void g(struct s *p);";
        assertThat(fingerprints(after(example)).newSince(fingerprints(before(example))))
                .hasSize(1);
    }

    @Test
    void aNewBodyKeepsTheNamesButANewSignatureDoesNot() throws MustCompile {
        Fingerprints base = fingerprints("static inline void f(void) {}");
        assertThat(fingerprints("static inline void f(void) { return; }").declaresSameAs(base))
                .isTrue();
        assertThat(fingerprints("static inline void f(int x) {}").declaresSameAs(base))
                .isFalse();
    }

    private boolean mayAffect(String macros, String output) {
        return new ChangedMacros(before(macros), after(macros)).mayAffect(output, headers);
    }

    @Test
    void preprocessesAgainForAUsedOrNewMacro() {
        assertThat(mayAffect("#define A «1|2»\n#define B", "#define B")).isFalse();
        assertThat(mayAffect("#define A «1|2»", "#define A 1")).isTrue();
        assertThat(mayAffect("#define A«|\n#define B»", "")).isTrue();
        assertThat(mayAffect("#define A«()|» 1", "")).isTrue();
    }

    @Test
    void preprocessesAgainUnlessAGuardHidesTheHeader() {
        String guarded = "/* #endif */\n#ifndef G\n#if A\n#else\n#endif\n#endif /* G */\n";
        String include = "# 1 \"mm.h\" 1\n";
        headers.add("mm.h", guarded, guarded);
        assertThat(mayAffect("#define G", include)).isFalse();
        assertThat(mayAffect("#define G", include + "#undef G")).isTrue();
        for (String unguarded : new String[] {guarded + "int x;", guarded + guarded, "#ifndef G\n#else\n#endif"}) {
            headers.add("mm.h", guarded, unguarded);
            assertThat(mayAffect("#define G", include)).isTrue();
        }
    }
}
