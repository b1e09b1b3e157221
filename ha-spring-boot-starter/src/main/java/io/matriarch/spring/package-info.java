/** Elections in a Spring Boot application: methods that only the leader runs, and events. */
package io.matriarch.spring;
