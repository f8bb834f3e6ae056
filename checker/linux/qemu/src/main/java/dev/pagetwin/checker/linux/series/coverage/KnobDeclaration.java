package dev.pagetwin.checker.linux.series.coverage;

import dev.pagetwin.checker.linux.common.csyntax.SourceFile;
import dev.pagetwin.checker.linux.common.csyntax.SourceFunction;
import dev.pagetwin.checker.linux.common.csyntax.Token;
import dev.pagetwin.checker.linux.common.csyntax.Unit;
import dev.pagetwin.checker.linux.series.coverage.Knob.Kind;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.regex.Pattern;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * The source that declares a kernel parameter or a file in sysfs or the like. It is recognised by three tokens:
 * {@code MACRO ( name}, as in {@code module_param(enabled, bool, 0644)}, or {@code field = "name"}, as in a sysctl
 * table.
 *
 * @param name without quotes; it may be that of a variable, see {@link #isNamedFile}
 * @param words the tokens of the macro and its arguments, or of the rest of the table entry
 */
public record KnobDeclaration(Kind kind, String name, int line, List<String> words) {
    private static final Pattern SYSFS = Pattern.compile("\\w*_ATTR(_ADMIN)?(_R[OW]|_WO)?(_MODE)?");
    private static final Pattern DEBUGFS = Pattern.compile("debugfs_create_(?!dir|symlink|automount)\\w+");

    private static final Pattern MODULE_PARAMETER =
            Pattern.compile("module_param(_named|_cb|_call|_string|_array)?(_unsafe)?");
    /** {@code REG} and {@code ONE} are the macros for the files in /proc/PID. */
    private static final Pattern PROC = Pattern.compile("proc_create\\w*|REG|ONE");

    private static final Set<String> BOOT_PARAMETERS = Set.of("__setup", "early_param", "core_param");
    private static final Pattern READ_ONLY = Pattern.compile("\\w+_RO|0[04]{3}|S_IRUGO");

    public static List<KnobDeclaration> findAllIn(SourceFile file) {
        List<KnobDeclaration> found = new ArrayList<>();
        List<Token> tokens = file.tokens();
        for (int i = 0; i + 2 < tokens.size(); i++) {
            Token token = tokens.get(i);
            boolean isInPreprocessorDirective = token.directive();
            if (isInPreprocessorDirective) {
                continue;
            }
            Kind kind = switch (tokens.get(i + 1).text()) {
                case "=" -> kindOfField(file, token);
                case "(" -> kindOfMacro(file, token);
                default -> null;
            };
            if (kind != null) {
                // A boot parameter is written "name=", so both quotes and = are removed.
                String name = tokens.get(i + 2).text().replaceAll("[\"=]", "");
                found.add(new KnobDeclaration(kind, name, token.line(), wordsFrom(tokens, i)));
            }
        }
        return found;
    }

    private static @Nullable Kind kindOfField(SourceFile file, Token field) {
        if (field.text().equals("procname")) {
            return Kind.SYSCTL;
        }
        boolean namesCgroupFile = field.text().equals("name")
                && file.unitIndexesOnLines(field.line(), field.line())
                        .anyMatch(i -> file.units().get(i).words().contains("cftype"));
        return namesCgroupFile ? Kind.CGROUP : null;
    }

    private static @Nullable Kind kindOfMacro(SourceFile file, Token macro) {
        String word = macro.text();
        if (SYSFS.matcher(word).matches()) {
            // A sysfs attribute is declared outside functions.
            return file.functionAt(macro.line()).isEmpty() ? Kind.SYSFS : null;
        }
        if (PROC.matcher(word).matches()) {
            return Kind.PROC;
        }
        if (DEBUGFS.matcher(word).matches()) {
            return Kind.DEBUGFS;
        }
        if (MODULE_PARAMETER.matcher(word).matches()) {
            return Kind.MODULE_PARAMETER;
        }
        return BOOT_PARAMETERS.contains(word) ? Kind.BOOT_PARAMETER : null;
    }

    private static List<String> wordsFrom(List<Token> tokens, int start) {
        boolean isMacro = tokens.get(start + 1).text().equals("(");
        List<String> words = new ArrayList<>();
        int depth = 0;
        for (int i = start; i < tokens.size() && !tokens.get(i).text().matches("[;}]"); i++) {
            String word = tokens.get(i).text();
            words.add(word);
            if (word.equals("(")) {
                depth++;
            } else if (word.equals(")")) {
                depth--;
                if (depth == 0 && isMacro) {
                    break;
                }
            }
        }
        return words;
    }

    /** Whether this declares a file, and {@link #name} is the file's real name, and not that of a variable. */
    public boolean isNamedFile() {
        return switch (kind) {
            case BOOT_PARAMETER -> false;
            // A sysfs macro takes the name without quotes.
            case SYSFS -> true;
            default -> words.contains('"' + name + '"');
        };
    }

    public boolean isWritable() {
        return switch (kind) {
            // The kernel's command line can set a parameter even if its sysfs file is read-only.
            case MODULE_PARAMETER, BOOT_PARAMETER -> true;
            case CGROUP -> words.stream().anyMatch(word -> word.matches("write(_[us]64)?"));
            default -> words.stream().noneMatch(READ_ONLY.asMatchPredicate());
        };
    }

    /** Judges by this declaration alone, while {@link #handlersIn} also looks inside the tables of operations. */
    public boolean hasHandler(String handler) {
        return words.contains(handler)
                || words.contains(handler.replaceFirst("_(show|write)$", "_fops"))
                || sysfsHandlers().contains(handler);
    }

    public List<SourceFunction> handlersIn(SourceFile file) {
        Set<String> named = new HashSet<>(words);
        named.addAll(sysfsHandlers());
        for (Unit unit : file.units()) {
            if (unit.is(Unit.Kind.DEFINITION) && words.contains(unit.name())) {
                // The unit is a table of operations that the declaration names.
                named.addAll(unit.words());
            } else if (unit.is(Unit.Kind.DEFINITION) && words.contains(unit.name() + "_fops")) {
                // The unit is a macro such as DEFINE_SHOW_ATTRIBUTE(x), which makes the table x_fops.
                named.addAll(List.of(unit.name() + "_show", unit.name() + "_write"));
            }
        }
        return file.functions().stream()
                .filter(function -> named.contains(function.name()))
                .toList();
    }

    private List<String> sysfsHandlers() {
        return kind == Kind.SYSFS ? List.of(name + "_show", name + "_store") : List.of();
    }
}
