package dev.pagetwin.checker.cli.architecture;

import static org.assertj.core.api.Assertions.assertThat;

import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaCodeUnit;
import com.tngtech.archunit.core.domain.JavaField;
import com.tngtech.archunit.core.domain.JavaMember;
import com.tngtech.archunit.core.domain.JavaModifier;
import com.tngtech.archunit.core.domain.properties.HasAnnotations;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.apiguardian.api.API;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The library's javadoc has only the supported types, so their signatures must need no others. */
class SupportedTypesTest {
    @Test
    @Tag("slow")
    void signaturesUseOnlySupportedTypes() {
        List<JavaClass> supported = ArchitectureTest.CLASSES.stream()
                .filter(type -> isSupported(type) && type.getModifiers().contains(JavaModifier.PUBLIC))
                .toList();
        assertThat(supported).extracting(JavaClass::getSimpleName).contains("LockstepChains", "Twin", "ArchHooks");

        List<String> leaks = new ArrayList<>();
        for (JavaClass type : supported) {
            for (JavaMember member : type.getAllMembers()) {
                if (isVisible(member) && !isInternal(member)) {
                    typesIn(member).stream()
                            .map(JavaClass::getBaseComponentType)
                            .filter(used -> used.getName().startsWith("dev.pagetwin.") && !isSupported(used))
                            .forEach(used -> leaks.add(member.getFullName() + " uses " + used.getName()));
                }
            }
        }
        assertThat(leaks).isEmpty();
    }

    private static Set<JavaClass> typesIn(JavaMember member) {
        return member instanceof JavaCodeUnit code
                ? code.getAllInvolvedRawTypes()
                : ((JavaField) member).getAllInvolvedRawTypes();
    }

    private static boolean isVisible(JavaMember member) {
        return member.getModifiers().contains(JavaModifier.PUBLIC)
                || member.getModifiers().contains(JavaModifier.PROTECTED);
    }

    private static boolean isSupported(JavaClass type) {
        return type.getEnclosingClass()
                .map(SupportedTypesTest::isSupported)
                .orElse(type.isAnnotatedWith(API.class) && !isInternal(type));
    }

    private static boolean isInternal(HasAnnotations<?> element) {
        return element.tryGetAnnotationOfType(API.class)
                .filter(api -> api.status() == API.Status.INTERNAL)
                .isPresent();
    }
}
