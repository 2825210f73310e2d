/** What the machine around a process allows: native libraries, file systems, proxies. */
package io.tributary.common.system;
