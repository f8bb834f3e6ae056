package dev.pagetwin.checker.linux.series.coverage;

import dev.pagetwin.checker.linux.common.csyntax.SourceFile;
import dev.pagetwin.checker.linux.common.csyntax.Unit;
import dev.pagetwin.checker.linux.series.coverage.knob.KnobDeclaration;
import java.util.List;

/** The uses of a name in one source file: as the handler of files in sysfs or the like, and others. */
record NameUses(List<KnobDeclaration> handledFiles, List<Unit> otherUses) {
    static NameUses find(String name, SourceFile file, CompiledCode compiledCode) {
        List<KnobDeclaration> handledFiles = KnobDeclaration.findAllIn(file).stream()
                .filter(declaration -> declaration.isNamedFile() && declaration.hasHandler(name))
                .toList();
        List<Unit> otherUses = file.units().stream()
                .filter(unit -> Reachability.usesName(unit, name))
                .filter(unit -> !compiledCode.isLeftOut(file, unit.first()))
                .filter(unit -> !overlapsAny(unit, handledFiles))
                .toList();
        return new NameUses(handledFiles, otherUses);
    }

    boolean isEmpty() {
        return handledFiles.isEmpty() && otherUses.isEmpty();
    }

    private static boolean overlapsAny(Unit unit, List<KnobDeclaration> declarations) {
        return declarations.stream().anyMatch(declaration -> unit.overlaps(declaration.line(), declaration.line()));
    }
}
