package dev.pagetwin.checker.csource.wasm;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Replaces inline assembly in LLVM IR, which WebAssembly cannot run, with calls of {@code pt_asm_MNEMONIC}. */
public final class AsmCalls {
    public static final String PREFIX = "pt_asm_";

    /**
     * The operands that the Java versions assume: {@code $0}, {@code $1} and {@code $2} are the value, the address and
     * the ASI.
     */
    private static final Map<String, String> OPERANDS = Map.of("ldxa", "[$1]$2,$0", "stxa", "$0,[$1]$2");

    private static final String TEXT = "\"((?:[^\"\\\\]|\\\\.)*)\"";
    /** Matches {@code call TYPE asm "TEMPLATE", "CONSTRAINTS"(ARGUMENTS) REST}, with a group for each part. */
    private static final Pattern ASM = Pattern.compile(
            "((?:tail )?call) (\\S+) asm (?:sideeffect )?" + TEXT + ", " + TEXT + "\\((.*?)\\)(?: #\\d+)?(.*)");

    /** Matches the value after an argument's type, such as the {@code %5} in {@code i32 %5}. */
    private static final Pattern VALUE = Pattern.compile(" (?:%|@|-?\\d|undef|poison|null|true|false).*");

    private AsmCalls() {}

    public static String rewrite(String ir) {
        Map<String, String> declarationsByName = new LinkedHashMap<>();
        List<String> lines = new ArrayList<>();
        for (String line : ir.lines().toList()) {
            lines.add(rewriteLine(line, declarationsByName));
        }
        return String.join("\n", lines) + "\n" + String.join("\n", declarationsByName.values()) + "\n";
    }

    private static String rewriteLine(String line, Map<String, String> declarationsByName) {
        Matcher asm = ASM.matcher(line);
        String template = asm.find() ? String.valueOf(asm.group(3)) : "";
        if (template.isEmpty()) {
            return line;
        }
        String callKeyword = String.valueOf(asm.group(1));
        String returnType = String.valueOf(asm.group(2));
        String arguments = String.valueOf(asm.group(5));
        String restOfLine = String.valueOf(asm.group(6));
        String name = nameOf(template);
        declarationsByName.put(name, "declare " + returnType + " @" + name + "(" + typesOf(arguments) + ")");
        return line.substring(0, asm.start()) + callKeyword + " " + returnType + " @" + name + "(" + arguments + ")"
                + restOfLine;
    }

    private static String typesOf(String arguments) {
        return Stream.of(arguments.split(",\\s*"))
                .filter(argument -> !argument.isEmpty())
                .map(argument -> VALUE.matcher(argument).replaceFirst(""))
                .collect(Collectors.joining(", "));
    }

    /**
     * For example {@code pt_asm_ldxa}. Several instructions or unexpected operands give a name that Java does not
     * implement, so the file is refused at link time.
     */
    private static String nameOf(String template) {
        List<String> mnemonics = new ArrayList<>();
        // The IR writes a tab as \09 and a newline as \0A. A newline or a semicolon ends an instruction.
        String[] instructions = template.replace("\\09", " ").split("\\\\0A|;", -1);
        for (String instruction : instructions) {
            if (!instruction.isBlank()) {
                String mnemonic = instruction.strip().split("\\W", 2)[0];
                String operands = instruction.replace(" ", "").substring(mnemonic.length());
                String requiredOperands = OPERANDS.get(mnemonic);
                boolean hasExpectedOperands = requiredOperands == null || operands.equals(requiredOperands);
                mnemonics.add(hasExpectedOperands ? mnemonic : mnemonic + "_with_other_operands");
            }
        }
        return PREFIX + String.join("_", mnemonics);
    }
}
