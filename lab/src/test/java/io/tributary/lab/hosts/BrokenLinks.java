package io.tributary.lab.hosts;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.File;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.zip.ZipEntry;
import java.util.zip.ZipFile;
import javassist.ClassPool;
import javassist.CtClass;
import javassist.NotFoundException;
import javassist.bytecode.ConstPool;

/** Finds what our jars call but a host's libraries lack, also on paths that no test there takes. */
final class BrokenLinks {
  private static final Pattern NOT_THE_HOSTS =
      Pattern.compile("(javax?|jdk|com.sun|ai.djl|org.bytedeco.cuda)\\..*");

  private BrokenLinks() {}

  static Set<String> in(List<File> jars) throws IOException, NotFoundException {
    ClassPool pool = new ClassPool(false);
    pool.appendClassPath(new javassist.LoaderClassPath(ClassLoader.getPlatformClassLoader()));
    List<String> ours = new ArrayList<>();
    for (File jar : jars) {
      pool.appendClassPath(jar.toString());
      try (ZipFile zip = new ZipFile(jar)) {
        zip.stream()
            .map(ZipEntry::getName)
            .filter(name -> name.startsWith("io/tributary/") && name.endsWith(".class"))
            .forEach(name -> ours.add(name.replace(".class", "").replace('/', '.')));
      }
    }
    assertThat(ours).isNotEmpty();
    Set<String> broken = new TreeSet<>();
    for (String name : ours) {
      ConstPool constants = pool.get(name).getClassFile2().getConstPool();
      for (int i = 1; i < constants.getSize(); i++) {
        if (constants.getTag(i) < ConstPool.CONST_Fieldref
            || constants.getTag(i) > ConstPool.CONST_InterfaceMethodref) {
          continue;
        }
        String type = constants.getClassInfo(constants.getMemberClass(i));
        int both = constants.getMemberNameAndType(i);
        String member = constants.getUtf8Info(constants.getNameAndTypeName(both));
        String descriptor = constants.getUtf8Info(constants.getNameAndTypeDescriptor(both));
        if (!type.startsWith("[")
            && !NOT_THE_HOSTS.matcher(type).matches()
            && !exists(pool, type, member, descriptor)) {
          broken.add(type + "." + member);
        }
      }
    }
    return broken;
  }

  private static boolean exists(ClassPool pool, String type, String member, String descriptor) {
    try {
      CtClass owner = pool.get(type);
      var unused =
          member.equals("<init>")
              ? owner.getConstructor(descriptor)
              : descriptor.startsWith("(")
                  ? owner.getMethod(member, descriptor)
                  : owner.getField(member, descriptor);
      return true;
    } catch (NotFoundException e) {
      return false;
    }
  }
}
