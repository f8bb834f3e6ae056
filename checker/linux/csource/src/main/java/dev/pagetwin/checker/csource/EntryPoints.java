package dev.pagetwin.checker.csource;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * The functions of the user's C files that pagetwin's wrappers call, except in page table code. Their parameter types
 * are compared as source text, since in WebAssembly a page, a folio, a swap entry and a count are one type.
 */
final class EntryPoints {
    /** If the user's files do not define a hook, the wrapper calls its fallback. */
    static final Map<String, String> HOOK_BY_FALLBACK = Map.of(
            "mte_save_tags", "arch_prepare_to_swap",
            "mte_restore_tags", "arch_swap_restore",
            "mte_invalidate_tags", "arch_swap_invalidate_page",
            "mte_invalidate_tags_area", "arch_swap_invalidate_area");

    private static final List<String> SAVE = List.of("struct folio *", "struct page *");
    private static final List<String> RESTORE = List.of("swp_entry_t, struct folio *", "swp_entry_t, struct page *");
    private static final List<String> ADI = List.of("struct mm_struct *, struct vm_area_struct *, int, pte_t");

    /** The parameter lists that the wrappers can supply. They differ between kernel versions. */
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

    static boolean takesFolio(Map<String, String> signatureByName, String hook, String fallback) {
        String signature = signatureByName.getOrDefault(hook, signatureByName.getOrDefault(fallback, "()"));
        return parameterTypes(signature).endsWith("struct folio *");
    }

    static boolean isCalledByWrapper(String name, Map<String, String> signatureByName) {
        String hook = HOOK_BY_FALLBACK.get(name);
        boolean isUnneededFallback = hook != null && signatureByName.containsKey(hook);
        return PARAMETERS.containsKey(name) && !isUnneededFallback;
    }

    static Map<String, String> describeUnknownSignatures(Map<String, String> signatureByName) {
        Map<String, String> messageByName = new TreeMap<>();
        signatureByName.forEach((name, signature) -> {
            List<String> expected = PARAMETERS.get(name);
            if (expected != null
                    && isCalledByWrapper(name, signatureByName)
                    && !expected.contains(parameterTypes(signature))) {
                messageByName.put(
                        name,
                        name + " takes (" + parameterTypes(signature) + "), but pagetwin can only call it with ("
                                + String.join(") or (", expected) + ")");
            }
        });
        return messageByName;
    }
}
