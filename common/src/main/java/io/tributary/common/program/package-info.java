/** Training, solving and analysing as programs of rounds, for the coordinator and its sites. */
package io.tributary.common.program;
