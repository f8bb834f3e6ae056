package dev.pagetwin.checker.linux.series.patch;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class OrderingChangeTest {
    private static String changed(String path, String before, String after) {
        return OrderingChange.findIn(
                        List.of(new Series.FileChange(path, before, after, /* onDisk= */ before, List.of())))
                .stream()
                .map(OrderingChange::primitive)
                .collect(Collectors.joining(" "));
    }

    private static String function(String name, String body) {
        return "void " + name + "(void)\n{\n\t" + body.replace("; ", ";\n\t") + "\n}\n";
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            a(); smp_rmb(); b();      | a(); b();                  | smp_rmb
            a = b;                    | WRITE_ONCE(a, b);          | WRITE_ONCE
            a = smp_load_acquire(p);  | a = READ_ONCE(*p);         | smp_load_acquire READ_ONCE
            xchg(p, 1);               | xchg_relaxed(p, 1);        | xchg_relaxed
            test_bit_acquire(1, p);   | test_bit(1, p);            | test_bit_acquire
            dsb(ish);                 | dsb(nsh);                  | dsb
            asm("nop\\ndmb ish");     | asm("nop");                | dmb
            smp_mb__after_atomic();   | a();                       | smp_mb__after_atomic
            smp_mb();                 | if (a) smp_mb();           | smp_mb
            mb(); a(); mb();          | mb(); a();                 | mb
            a(); smp_wmb(); b();      | b(); smp_wmb(); a();       | smp_wmb
            a(); smp_wmb();           | smp_wmb(); a();            | smp_wmb
            a(); b(); smp_wmb();      | b(); a(); c(); smp_wmb();  | ''
            smp_rmb(); /* a */        | smp_rmb( ); // smp_wmb()   | ''
            a();                      | a("dmb, smp_mb()");        | ''
            a();                      | mmu_notifier_release(mb);  | ''
            """)
    void namesThePrimitivesWhoseUseChanges(String before, String after, String expected) {
        assertThat(changed("mm/a.c", function("f", before), function("f", after)))
                .isEqualTo(expected);
    }

    @Test
    void comparesEachFunctionWithItself() {
        String ordered = function("f", "smp_mb();");
        String plain = function("g", "a();");
        assertThat(changed("mm/a.c", ordered + plain, plain + ordered)).isEmpty();
        assertThat(changed("mm/a.c", ordered + plain, function("f", "a();") + function("g", "smp_mb();")))
                .isEqualTo("smp_mb");
    }

    @Test
    void readsMacrosAndAssemblyOfTheKernelOnly() {
        assertThat(changed("a.h", "#define get(p) READ_ONCE(*p)\n", "#define get(p) (*p)\n"))
                .isEqualTo("READ_ONCE");
        assertThat(changed("a.S", "\tdsb ish\n\tret\n", "\tret\n")).isEqualTo("dsb");
        assertThat(changed("tools/a.c", function("f", "mb();"), "")).isEmpty();
        assertThat(changed("a.rst", function("f", "mb();"), "")).isEmpty();
    }
}
