package javacluster.trace;

import java.lang.reflect.Modifier;

/** Names classes as a program's source does. */
final class TypeNames {
    private TypeNames() {}

    static String nameClass(Class<?> type) {
        String canonical = type.getCanonicalName();
        return canonical != null ? canonical : type.getTypeName();
    }

    /** Returns the name for the objects of a class; if no source can name the class, that of a supertype. */
    static String nameType(Class<?> type) {
        if (type.isArray()) {
            return nameType(type.getComponentType()).concat("[]");
        }
        if (type.isHidden() && type.getInterfaces().length > 0) {
            return nameType(type.getInterfaces()[0]).concat(" (lambda)");
        }
        if (isInternal(type)) {
            return nameClass(findPublicSupertype(type));
        }
        if (type.isAnonymousClass()) {
            Class<?> base = type.getInterfaces().length > 0 ? type.getInterfaces()[0] : type.getSuperclass();
            return base.isEnum() ? nameType(base) : nameType(base).concat(" (anonymous)");
        }
        return type.getCanonicalName() == null ? type.getSimpleName() : nameClass(type);
    }

    private static boolean isInternal(Class<?> type) {
        Module module = type.getModule();
        return module.isNamed() && !(Modifier.isPublic(type.getModifiers()) && module.isExported(type.getPackageName()));
    }

    /** Prefers a class such as {@code EnumSet}, and then the nearest interface with methods, such as {@code List}. */
    private static Class<?> findPublicSupertype(Class<?> type) {
        for (Class<?> base = type; base != null; base = base.getSuperclass()) {
            boolean isGeneral = base == Object.class || base == Enum.class || base == Record.class;
            if (!isInternal(base) && !isGeneral && !base.getSimpleName().startsWith("Abstract")) {
                return base;
            }
        }
        for (Class<?> base = type; base != null; base = base.getSuperclass()) {
            for (Class<?> implemented : base.getInterfaces()) {
                if (!isInternal(implemented) && implemented.getMethods().length > 0) {
                    return implemented;
                }
            }
        }
        return type;
    }
}
