package dev.pagetwin.checker.csource;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class AsmCallsTest {
    @Test
    void replacesAssemblyWithCallsAndDeclaresEachOnce() {
        String ir = """
                %2 = call i32 asm sideeffect "load $1, $0", "=r,r"(i32 %1) #3, !dbg !7
                %3 = tail call i32 asm "load $1, $0", "=r,r"(i32 -8)
                """;
        assertThat(AsmCalls.of(ir)).isEqualTo("""
                %2 = call i32 @pt_asm_load(i32 %1), !dbg !7
                %3 = tail call i32 @pt_asm_load(i32 -8)
                declare i32 @pt_asm_load(i32)
                """);
    }

    @Test
    void keepsCompilerBarriers() {
        String barrier = "call void asm sideeffect \"\", \"~{memory}\"()";
        assertThat(AsmCalls.of(barrier).strip()).isEqualTo(barrier);
    }
}
