package dev.pagetwin.checker.csource;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * What one kind of kernel file needs to run alone: stub headers, and the wrappers in {@code exports.c} through which
 * Java calls it. They are resources, in a directory named after the shim.
 */
enum Shim {
    /** arm64's MTE tags, in RAM and in swap: {@code mteswap.c}, {@code copypage.c} and {@code kernel/mte.c}. */
    TAGS(
            /* supportFiles= */ List.of("exports.c", "xarray.c"),
            /* entryPoints= */ List.of(
                    "arch_prepare_to_swap",
                    "arch_swap_restore",
                    "arch_swap_invalidate_page",
                    "arch_swap_invalidate_area",
                    "mte_save_tags",
                    "copy_highpage",
                    "mte_sync_tags"),
            TagSandbox.knownImports(),
            /* treeHeaders= */ List.of(),
            /* compilerOptions= */ List.of("-DCONFIG_ARM64", "-DCONFIG_ARM64_MTE", "-DCONFIG_MMU", "-DCONFIG_SWAP")),

    /** arm64's page tables: {@code contpte.c}, with the real page table headers of the kernel tree. */
    TABLES(
            /* supportFiles= */ List.of("exports.c", "flags.c", "mprotect.c"),
            /* entryPoints= */ List.of("contpte_ptep_get"),
            TableImports.knownImports(),
            /* treeHeaders= */ List.of(
                    "arch/arm64/include/asm/pgtable.h", "arch/arm64/include/asm/pgtable-hwdef.h",
                    "arch/arm64/include/asm/pgtable-prot.h", "arch/arm64/include/asm/pgtable-types.h",
                    "include/asm-generic/pgtable-nop4d.h", "include/asm-generic/pgtable-nopud.h",
                    "include/asm-generic/pgtable-nopmd.h", "include/linux/compiler_attributes.h"),
            /* compilerOptions= */ List.of(
                    // No red zone: a PTE access may run a simulated second CPU, whose C code uses the same stack.
                    "-mno-red-zone",
                    "-DCONFIG_ARM64_HW_AFDBM",
                    "-DCONFIG_PGTABLE_LEVELS=4",
                    "-DCONFIG_ARM64_PAGE_SHIFT=12",
                    "-DCONFIG_ARM64_4K_PAGES",
                    "-DCONFIG_ARM64_VA_BITS=48",
                    "-DCONFIG_ARM64_PA_BITS=48",
                    "-DCONFIG_ARM64_CONTPTE",
                    "-DCONFIG_ARM64_CONT_PMD_SHIFT=4",
                    "-DCONFIG_TRANSPARENT_HUGEPAGE",
                    "-DCONFIG_MMU")),

    /** SPARC ADI's tag store: {@code adi_64.c}, without its hypervisor calls. */
    ADI(
            /* supportFiles= */ List.of("exports.c"),
            /* entryPoints= */ List.of("adi_save_tags", "adi_restore_tags"),
            AdiSandbox.knownImports(),
            /* treeHeaders= */ List.of("arch/sparc/include/asm/adi_64.h", "arch/sparc/include/asm/mmu_64.h"),
            /* compilerOptions= */ List.of());

    private final List<String> supportFiles;
    private final List<String> entryPoints;
    private final Set<String> knownImports;
    private final List<String> treeHeaders;
    private final List<String> compilerOptions;

    Shim(
            List<String> supportFiles,
            List<String> entryPoints,
            Set<String> knownImports,
            List<String> treeHeaders,
            List<String> compilerOptions) {
        this.supportFiles = supportFiles;
        this.entryPoints = entryPoints;
        this.knownImports = knownImports;
        this.treeHeaders = treeHeaders;
        this.compilerOptions = compilerOptions;
    }

    List<String> supportFiles() {
        return supportFiles;
    }

    /** A file that defines one of these functions selects this shim. */
    List<String> entryPoints() {
        return entryPoints;
    }

    Set<String> knownImports() {
        return knownImports;
    }

    /** Headers taken from the kernel tree instead of the stubs. */
    List<String> treeHeaders() {
        return treeHeaders;
    }

    List<String> compilerOptions() {
        return compilerOptions;
    }

    static @Nullable Shim forFileDefining(Set<String> functions) {
        for (Shim shim : values()) {
            if (shim.entryPoints.stream().anyMatch(functions::contains)) {
                return shim;
            }
        }
        return null;
    }

    /**
     * The defines that describe the kernel's functions to {@code exports.c}, since they differ between versions.
     *
     * <ul>
     *   <li>{@code HAS_name}: the function {@code name} is defined.
     *   <li>{@code HAS_SWAP_HOOK}: a function that satisfies {@link #isSwapHook} is defined.
     *   <li>{@code RETURNS_name}: the function {@code name} returns a bool.
     *   <li>{@code OLD_mte_sync_tags}: {@code mte_sync_tags} takes the old PTE as well as the new PTE.
     *   <li>{@code SINGLE_mte_sync_tags}: {@code mte_sync_tags} takes just one PTE, and no count of pages.
     * </ul>
     */
    static List<String> macrosDescribing(Map<String, String> functions) {
        List<String> options = new ArrayList<>();
        functions.forEach((name, signature) -> {
            options.add("-DHAS_" + name);
            if (isSwapHook(name)) {
                options.add("-DHAS_SWAP_HOOK");
            }
            if (signature.startsWith("bool ")) {
                options.add("-DRETURNS_" + name);
            }
            if (name.equals("mte_sync_tags")) {
                if (hasOldPteArgument(signature)) {
                    options.add("-DOLD_mte_sync_tags");
                } else if (EntryPoints.parameterTypes(signature).equals("pte_t")) {
                    options.add("-DSINGLE_mte_sync_tags");
                }
            }
        });
        return options;
    }

    /** Whether core mm calls the function to save, restore or free the tags of swapped-out pages. */
    static boolean isSwapHook(String name) {
        return name.startsWith("arch_") && TAGS.entryPoints.contains(name);
    }

    static boolean hasOldPteArgument(String signature) {
        return EntryPoints.parameterTypes(signature).equals("pte_t, pte_t");
    }
}
