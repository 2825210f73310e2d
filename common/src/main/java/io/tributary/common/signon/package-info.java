/** Single sign-on: the code flow of OpenID Connect, up to the person whom the provider names. */
package io.tributary.common.signon;
