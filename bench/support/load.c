// A small, real load under a chosen name, in ten steps a second.
//
//   load cpu|children NAME SECONDS CORES       children: each step is the work of a child that ends at once
//   load leak|write NAME SECONDS MB/S DIR      write: to a file in DIR, which has no name
//   load hold NAME SECONDS MB
#define _GNU_SOURCE
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

enum { STEPS = 10 };

static double seconds_of(clockid_t clock) {
  struct timespec time;
  clock_gettime(clock, &time);
  return time.tv_sec + time.tv_nsec * 1e-9;
}

static void compute(double seconds) {
  const double until = seconds_of(CLOCK_PROCESS_CPUTIME_ID) + seconds;
  volatile unsigned sum = 0;
  while (seconds_of(CLOCK_PROCESS_CPUTIME_ID) < until)
    for (unsigned n = 0; n < 10000; n++) sum += n;
}

static void *occupy(size_t bytes) {
  void *memory = mmap(NULL, bytes, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
  if (memory == MAP_FAILED) exit(1);
  return memset(memory, 'x', bytes);
}

int main(int count, char **words) {
  if (count != 6) return 2;
  const char *kind = words[1];
  const double began = seconds_of(CLOCK_MONOTONIC), length = atof(words[3]), amount = atof(words[4]);
  const size_t step_bytes = amount * 1e6 / STEPS;
  prctl(PR_SET_NAME, words[2]);
  if (strcmp(kind, "hold") == 0) occupy(amount * 1e6);
  const int is_writing = strcmp(kind, "write") == 0;
  const int file = is_writing ? open(words[5], O_TMPFILE | O_WRONLY, 0600) : -1;
  const void *block = is_writing ? occupy(step_bytes) : NULL;

  for (int step = 1; seconds_of(CLOCK_MONOTONIC) - began < length; step++) {
    if (strcmp(kind, "cpu") == 0) compute(amount / STEPS);
    if (strcmp(kind, "leak") == 0) occupy(step_bytes);
    if (is_writing && (write(file, block, step_bytes) < 0 || (step % 5 == 0 && fdatasync(file) < 0))) return 1;
    if (strcmp(kind, "children") == 0) {
      if (fork() == 0) {
        prctl(PR_SET_NAME, "child");
        compute(amount / STEPS);
        _exit(0);
      }
      wait(NULL);
    }
    const double spare = began + (double)step / STEPS - seconds_of(CLOCK_MONOTONIC);
    if (spare > 0) usleep(spare * 1e6);
  }
  return 0;
}
