package dev.pagetwin.checker.csource.wasm;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class AsmCallsTest {
    @Test
    void replacesAssemblyWithCallsAndDeclaresEachOnce() {
        String ir = """
                %2 = call i32 asm sideeffect "load $1, $0", "=r,r"(i32 %1) #3, !dbg !7
                %3 = tail call i32 asm "load $1, $0", "=r,r"(i32 -8)
                """;
        assertThat(AsmCalls.rewrite(ir)).isEqualTo("""
                %2 = call i32 @pt_asm_load(i32 %1), !dbg !7
                %3 = tail call i32 @pt_asm_load(i32 -8)
                declare i32 @pt_asm_load(i32)
                """);
    }

    @Test
    void dropsNoInstructionAndNoOrderOfOperands() {
        String call = "call void asm sideeffect \"%s\", \"r,r,i\"(i32 1, i32 2, i32 3)";

        assertThat(AsmCalls.rewrite(call.formatted("stxa $0, [$1] $2\\0A\\09"))).contains("@pt_asm_stxa(");
        assertThat(AsmCalls.rewrite(call.formatted("stxa $0, [$1] $2\\0A\\09nop")))
                .contains("@pt_asm_stxa_nop(");
        assertThat(AsmCalls.rewrite(call.formatted("stxa $1, [$0] $2"))).contains("@pt_asm_stxa_with_other_operands(");
    }

    @Test
    void keepsCompilerBarriers() {
        String barrier = "call void asm sideeffect \"\", \"~{memory}\"()";
        assertThat(AsmCalls.rewrite(barrier).strip()).isEqualTo(barrier);
    }
}
