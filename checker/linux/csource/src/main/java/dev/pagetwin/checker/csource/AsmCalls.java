package dev.pagetwin.checker.csource;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Replaces each inline assembly statement in LLVM IR with a call to {@code pt_asm_MNEMONIC}.
 *
 * <p>SPARC assembly cannot be compiled to WebAssembly. After this rewrite, an instruction such as {@code ldxa} is a
 * call of the imported function {@code pt_asm_ldxa}, which {@link AdiInC} implements in Java.
 */
final class AsmCalls {
    static final String PREFIX = "pt_asm_";

    /** The operands that the host's {@code ldxa} and {@code stxa} expect, without white space. */
    private static final Map<String, String> OPERANDS = Map.of("ldxa", "[$1]$2,$0", "stxa", "$0,[$1]$2");

    /** A quoted string of the IR. The group is its contents. */
    private static final String TEXT = "\"((?:[^\"\\\\]|\\\\.)*)\"";
    /**
     * Matches {@code call TYPE asm "TEMPLATE", "CONSTRAINTS"(ARGUMENTS) REST}. The groups are the call keyword, the
     * type, the template, the constraints, the arguments and the rest of the line.
     */
    private static final Pattern ASM = Pattern.compile(
            "((?:tail )?call) (\\S+) asm (?:sideeffect )?" + TEXT + ", " + TEXT + "\\((.*?)\\)(?: #\\d+)?(.*)");

    /** The value that follows an argument's type. */
    private static final Pattern VALUE = Pattern.compile(" (?:%|@|-?\\d|undef|poison|null|true|false).*");

    private AsmCalls() {}

    /**
     * Returns the function's name for an assembly template, in which the IR writes a tab as {@code \09} and a newline
     * as {@code \0A}. A template with several instructions, or with unexpected operands, gets a name that Java does not
     * implement, so the file is refused later.
     */
    private static String nameOf(String template) {
        List<String> mnemonics = new ArrayList<>();
        for (String instruction : template.replace("\\09", " ").split("\\\\0A|;", -1)) {
            if (!instruction.isBlank()) {
                String mnemonic = instruction.strip().split("\\W", 2)[0];
                String operands = instruction.replace(" ", "").substring(mnemonic.length());
                boolean usual = operands.equals(OPERANDS.getOrDefault(mnemonic, operands));
                mnemonics.add(usual ? mnemonic : mnemonic + "_with_other_operands");
            }
        }
        return PREFIX + String.join("_", mnemonics);
    }

    /** Returns the rewritten IR. */
    static String of(String text) {
        Map<String, String> declared = new LinkedHashMap<>();
        String calls = text.lines()
                .map(line -> {
                    Matcher asm = ASM.matcher(line);
                    if (!asm.find() || String.valueOf(asm.group(3)).isEmpty()) {
                        return line;
                    }
                    String name = nameOf(String.valueOf(asm.group(3)));
                    String arguments = String.valueOf(asm.group(5));
                    List<String> types = Stream.of(arguments.split(",\\s*"))
                            .filter(parameter -> !parameter.isEmpty())
                            .map(parameter -> VALUE.matcher(parameter).replaceFirst(""))
                            .toList();
                    declared.put(name, "declare " + asm.group(2) + " @" + name + "(" + String.join(", ", types) + ")");
                    return line.substring(0, asm.start()) + asm.group(1) + " " + asm.group(2) + " @" + name + "("
                            + arguments + ")" + asm.group(6);
                })
                .collect(Collectors.joining("\n"));
        return calls + "\n" + String.join("\n", declared.values()) + "\n";
    }
}
