package dev.pagetwin.checker.cli.architecture;

import static com.tngtech.archunit.core.domain.JavaClass.Predicates.belongToAnyOf;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.tngtech.archunit.base.DescribedPredicate;
import com.tngtech.archunit.core.domain.JavaAccess;
import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaCodeUnit;
import dev.pagetwin.spec.op.fork.Fork;
import dev.pagetwin.spec.op.vma.Mmap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * No invariant calls a helper that computes an operation's effect. If one did, a mistake in that helper would be on
 * both sides of its comparison. So the invariants may call only accessors and the queries below, and a new helper is
 * forbidden until it is listed.
 */
@Tag("slow")
class InvariantIndependenceTest {
    private static final String INVARIANTS = "dev.pagetwin.spec.invariant";

    /** The methods that only answer a question about a state, or collect the answers, by type. */
    private static final Map<String, String> QUERIES = Map.ofEntries(
            Map.entry("Machine", "alive blank mm page slot zeroContent"),
            Map.entry(
                    "Derived",
                    "cachedAt claimed entries folio free head mappedContent mappings mappingsOfFolio"
                            + " migrationTarget offset pagesOf pins pinsOfFolio references slotOf stored users"),
            Map.entry("CallQueries", "installs pteLocked writeLocked"),
            Map.entry("SwapDeviceQueries", "deviceStateOf swapoffRunning"),
            Map.entry("TagStorageQueries", "block blockAround blocks empty hasStorage managed taggable users"),
            Map.entry("Checks", "expect"),
            Map.entry("KernelCheck", "none"),
            Map.entry("Bounds", "aligned pfns slotIds swapDeviceOf vaIds"),
            Map.entry("Mm", "exiting holds mapped page pmdMapped present swap"),
            Map.entry("Call", "ptesLocked"),
            Map.entry("Collapsing", "ptesLocked"),
            Map.entry("SwappingIn", "held"),
            Map.entry("Vma", "shared"),
            Map.entry("Mapped", "prot tagged"),
            Map.entry("Present", "exposesTags"),
            Map.entry("Migration", "exclusive writable"),
            Map.entry("Prot", "readable writable"),
            Map.entry("Leaf", "pages"),
            Map.entry("Folio", "awaitsCopy cached caches large locked moved pages"),
            Map.entry("Page", "tagged"),
            Map.entry("Content", "isZero"),
            Map.entry("Tags", "get isZero of"),
            Map.entry("SharedFile", "holds resident"),
            Map.entry("IdMap", "any at count first forEach get has isEmpty keys sum"),
            Map.entry("MmId", "of"),
            Map.entry("Va", "isBetween isIn of plus"),
            Map.entry("Pfn", "of plus"),
            Map.entry("SlotId", "plus"),
            Map.entry("Offset", "plus"),
            // These say what a step asks for.
            Map.entry("Ops", "kindOf"),
            Map.entry("Raced", "withoutRace"),
            Map.entry("HeapTags", "of"),
            Map.entry("TagSpan", "first end"));

    @Test
    void invariantsCallOnlyAccessorsAndQueries() {
        noClasses()
                .that()
                .resideInAPackage(INVARIANTS + "..")
                .should()
                .accessTargetWhere(usesHelper())
                .check(ArchitectureTest.CLASSES);
    }

    @Test
    void theRuleForbidsTheHelpersOfForkAndMmap() {
        assertThatThrownBy(() -> noClasses()
                        .should()
                        .accessTargetWhere(usesHelper())
                        .check(ArchitectureTest.CLASSES.that(belongToAnyOf(Fork.class, Mmap.class))))
                .hasMessageContainingAll(
                        "Vma.inChild(", "Vma.copied(", "Machine.withPte(", "Zap.begin(", "Vma.<init>(");
    }

    private static DescribedPredicate<JavaAccess<?>> usesHelper() {
        return DescribedPredicate.describe(
                "the target is a method of the specification that is no accessor or listed query",
                access -> access.getTarget().resolveMember().orElse(null) instanceof JavaCodeUnit method
                        && isHelper(method));
    }

    private static boolean isHelper(JavaCodeUnit method) {
        JavaClass type = method.getOwner();
        if (!type.getPackageName().startsWith("dev.pagetwin.")
                || type.getPackageName().startsWith(INVARIANTS)) {
            return false;
        }
        if (method.isConstructor()) {
            // A shorter constructor fills in defaults, which are an effect too.
            return method.getParameters().size() < type.reflect().getRecordComponents().length;
        }
        boolean isAccessor = method.getParameters().isEmpty()
                && type.tryGetField(method.getName()).isPresent();
        boolean isListed = List.of(
                        QUERIES.getOrDefault(type.getSimpleName(), "").split(" "))
                .contains(method.getName());
        return !isAccessor && !isListed && !Set.of("equals", "values").contains(method.getName());
    }
}
