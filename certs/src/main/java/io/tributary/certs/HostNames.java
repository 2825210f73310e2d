package io.tributary.certs;

import io.tributary.common.config.OneLine;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.config.UserErrorException.Kind;
import io.tributary.common.tls.Certificates;
import io.tributary.common.tls.TlsContexts;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.bouncycastle.asn1.x509.GeneralName;
import org.bouncycastle.asn1.x509.GeneralNames;
import org.bouncycastle.asn1.x509.GeneralSubtree;
import org.bouncycastle.asn1.x509.NameConstraints;
import org.bouncycastle.util.IPAddress;

/**
 * The names and addresses under which sites reach the coordinator; they stand in its certificate
 * and TLS lets a site talk to no other.
 *
 * @param values DNS names (a leading {@code *.} allowed), IPv4 and IPv6 addresses; no duplicates
 */
public record HostNames(List<String> values) {
  /** Most names one certificate carries. */
  public static final int MAX_NAMES = 64;

  private static final Pattern DNS =
      Pattern.compile(
          "(?=.{1,253}$)(\\*\\.)?[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?"
              + "(\\.[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?)*",
          Pattern.CASE_INSENSITIVE);
  private static final Pattern ONLY_DIGITS_AND_DOTS = Pattern.compile("[0-9.]+");

  /** For a federation on one machine: localhost, 127.0.0.1, ::1. */
  public static final HostNames LOCAL = new HostNames(List.of("localhost", "127.0.0.1", "::1"));

  /**
   * Checks every name.
   *
   * @throws UserErrorException of kind USAGE naming the bad one
   */
  public HostNames {
    Set<String> distinct = new LinkedHashSet<>();
    for (String value : values) {
      String name = TlsContexts.withoutBrackets(value.strip());
      if (!isAddress(name) && !isDnsName(name)) {
        throw new UserErrorException(
            Kind.USAGE,
            "host name \""
                + OneLine.of(value)
                + "\" is neither a DNS name nor an IP address: give the names sites will connect to,"
                + " without a port");
      }
      distinct.add(name);
    }
    if (distinct.isEmpty() || distinct.size() > MAX_NAMES) {
      throw new UserErrorException(
          Kind.USAGE,
          "the coordinator has " + distinct.size() + " host names: give 1 to " + MAX_NAMES);
    }
    values = List.copyOf(distinct);
  }

  /** Returns the names in a coordinator's certificate. */
  static HostNames of(X509Certificate coordinator) {
    return new HostNames(Certificates.hosts(coordinator));
  }

  /** Returns these names and those. */
  public HostNames and(HostNames others) {
    return new HostNames(Stream.concat(values.stream(), others.values.stream()).toList());
  }

  /** The first name that another machine could dial, or else the first that this one could. */
  public Optional<String> first() {
    return values.stream()
        .filter(name -> !name.startsWith("*"))
        .min(Comparator.comparing(LOCAL::cover))
        .map(name -> name.contains(":") ? "[" + name + "]" : name);
  }

  /** Whether a site that dials this host accepts a certificate with these names. */
  public boolean cover(String host) {
    String name = TlsContexts.withoutBrackets(host);
    return isAddress(name)
        ? List.of(subjectAlternativeNames().getNames())
            .contains(new GeneralName(GeneralName.iPAddress, name))
        : values.stream()
            .anyMatch(own ->
                own.equalsIgnoreCase(name)
                    || own.equalsIgnoreCase(name.replaceFirst("^[^.]+", "*")));
  }

  /** Returns the extension's value. */
  GeneralNames subjectAlternativeNames() {
    List<GeneralName> names = new ArrayList<>();
    for (String value : values) {
      int tag = isAddress(value) ? GeneralName.iPAddress : GeneralName.dNSName;
      names.add(new GeneralName(tag, value));
    }
    return new GeneralNames(names.toArray(GeneralName[]::new));
  }

  /** Permits these names alone. A kind of name that is not mentioned would be free. */
  NameConstraints constraints() {
    List<GeneralName> permitted = new ArrayList<>();
    for (String value : values) {
      permitted.add(
          isAddress(value)
              ? new GeneralName(
                  GeneralName.iPAddress, value + (value.contains(":") ? "/128" : "/32"))
              : new GeneralName(GeneralName.dNSName, value));
    }
    if (values.stream().allMatch(HostNames::isAddress)) {
      permitted.add(new GeneralName(GeneralName.dNSName, "invalid"));
    } else if (values.stream().noneMatch(HostNames::isAddress)) {
      permitted.add(new GeneralName(GeneralName.iPAddress, "0.0.0.0/32"));
    }
    return new NameConstraints(
        permitted.stream().map(GeneralSubtree::new).toArray(GeneralSubtree[]::new), null);
  }

  private static boolean isAddress(String name) {
    return IPAddress.isValid(name);
  }

  private static boolean isDnsName(String name) {
    // 10.0.0.300 is a mistyped address, not a name.
    return DNS.matcher(name).matches() && !ONLY_DIGITS_AND_DOTS.matcher(name).matches();
  }
}
