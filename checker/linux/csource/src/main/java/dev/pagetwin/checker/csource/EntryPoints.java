package dev.pagetwin.checker.csource;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * Lists the entry points of the user's C files, which are the functions that pagetwin calls, and checks their parameter
 * types.
 *
 * <p>The calls are made by export wrappers: small C functions of pagetwin that Java can call. To WebAssembly a page, a
 * folio, a swap entry and a count are all the same type, so the linker would let a call with wrong arguments through.
 */
final class EntryPoints {
    /**
     * If the files do not define a hook of core mm, pagetwin calls an arm64 function in its place. This maps each such
     * fallback function to its hook.
     */
    static final Map<String, String> HOOK_BY_FALLBACK = Map.of(
            "mte_save_tags", "arch_prepare_to_swap",
            "mte_restore_tags", "arch_swap_restore",
            "mte_invalidate_tags", "arch_swap_invalidate_page",
            "mte_invalidate_tags_area", "arch_swap_invalidate_area");

    private static final List<String> SAVE = List.of("struct folio *", "struct page *");
    private static final List<String> RESTORE = List.of("swp_entry_t, struct folio *", "swp_entry_t, struct page *");
    private static final List<String> ADI = List.of("struct mm_struct *, struct vm_area_struct *, int, pte_t");

    /** The parameter lists that the wrappers can supply for each entry point. They differ between kernel versions. */
    private static final Map<String, List<String>> PARAMETERS = Map.ofEntries(
            Map.entry("arch_prepare_to_swap", SAVE),
            Map.entry("mte_save_tags", SAVE),
            Map.entry("arch_swap_restore", RESTORE),
            Map.entry("mte_restore_tags", RESTORE),
            Map.entry("arch_swap_invalidate_page", List.of("int, int")),
            Map.entry("mte_invalidate_tags", List.of("int, int")),
            Map.entry("arch_swap_invalidate_area", List.of("int")),
            Map.entry("mte_invalidate_tags_area", List.of("int")),
            Map.entry("copy_highpage", List.of("struct page *, struct page *")),
            Map.entry("mte_sync_tags", List.of("pte_t, int", "pte_t, pte_t", "pte_t")),
            Map.entry("adi_save_tags", ADI),
            Map.entry("adi_restore_tags", ADI));

    private EntryPoints() {}

    /** The types of a signature's parameters, such as {@code int, struct page *}. Every integer type is {@code int}. */
    static String parameterTypes(String signature) {
        String list = signature.substring(signature.lastIndexOf('(') + 1, signature.lastIndexOf(')'));
        List<String> types = new ArrayList<>();
        for (String parameter : list.split(",", -1)) {
            // Drop the qualifiers and the name: "const struct page * to" becomes "struct page *".
            String type = parameter
                    .replaceAll("\\b(const|__\\w+_unused) ", "")
                    .strip()
                    .replaceFirst(" \\w+$", "");
            boolean isInteger = type.matches("((unsigned|int|long|pgoff_t|size_t|u32) ?)+");
            types.add(isInteger ? "int" : type);
        }
        return String.join(", ", types);
    }

    /** Whether the function that serves as a hook takes a folio. */
    static boolean takesFolio(Map<String, String> functions, String hook, String fallback) {
        String signature = functions.getOrDefault(hook, functions.getOrDefault(fallback, "()"));
        return parameterTypes(signature).endsWith("struct folio *");
    }

    /** Whether an export wrapper calls {@code name}. {@code functions} has the signatures of all defined functions. */
    static boolean isCalled(String name, Map<String, String> functions) {
        String hook = HOOK_BY_FALLBACK.get(name);
        boolean isUnneededFallback = hook != null && functions.containsKey(hook);
        return PARAMETERS.containsKey(name) && !isUnneededFallback;
    }

    /** A line for each entry point whose parameters the wrappers cannot supply, by its name. */
    static Map<String, String> describeUnknownSignatures(Map<String, String> functions) {
        Map<String, String> lines = new TreeMap<>();
        functions.forEach((name, signature) -> {
            List<String> expected = PARAMETERS.get(name);
            if (expected != null && isCalled(name, functions) && !expected.contains(parameterTypes(signature))) {
                lines.put(
                        name,
                        name + " takes (" + parameterTypes(signature) + "), but pagetwin can only call it with ("
                                + String.join(") or (", expected) + ")");
            }
        });
        return lines;
    }
}
