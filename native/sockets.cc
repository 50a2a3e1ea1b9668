// listSockets(countMax, done): asks netlink for the TCP sockets of this network namespace, in a thread of the pool. It needs no privilege.
// `done` gets errno, the numbers of all sockets, and their peers' addresses. src/core/host/waits/socket-list.ts has the order of the numbers.
//
// listenerLines(): returns the lines that /proc/net/tcp and tcp6 have for listeners, or undefined if the kernel does not tell. Those files
// cannot be read without a walk of the table of connections, which takes a millisecond even if it is empty.
//
// socketUser(address, port, peerAddress, peerPort): returns the uid of the TCP socket with these ends, null if its program has closed it,
// or undefined if the kernel does not find it. It walks no table.
#include "addon.h"

#ifdef __linux__

#include <arpa/inet.h>
#include <linux/inet_diag.h>
#include <linux/netlink.h>
#include <linux/rtnetlink.h>
#include <linux/tcp.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstdio>
#include <cstring>
#include <map>
#include <string>
#include <vector>

namespace {

constexpr size_t kFields = 14;
constexpr uint32_t kListening = 1 << 10;
// With ESTABLISHED, SYN_SENT and CLOSE_WAIT.
constexpr uint32_t kStates = 1 << 1 | 1 << 2 | 1 << 8 | kListening;
// INET_DIAG_CGROUP_ID, which the headers before Linux 5.8 lack.
constexpr int kCgroupId = 21;

// An address of IPv4 is mapped into IPv6, so both kinds of sockets give a peer the same one.
using Address = std::array<uint32_t, 4>;

struct Listing {
  uint32_t count_max = 0;
  int error = 0;
  std::vector<double> numbers;
  std::map<Address, uint32_t> places;
  napi_ref done = nullptr;
  napi_async_work work = nullptr;
};

void AddSocket(Listing* task, nlmsghdr* header) {
  auto* socket = static_cast<inet_diag_msg*>(NLMSG_DATA(header));
  tcp_info info = {};
  uint64_t cgroup = 0;
  int left = header->nlmsg_len - NLMSG_LENGTH(sizeof *socket);
  for (auto* part = reinterpret_cast<rtattr*>(socket + 1); RTA_OK(part, left); part = RTA_NEXT(part, left)) {
    const size_t size = RTA_PAYLOAD(part);
    if (part->rta_type == INET_DIAG_INFO) memcpy(&info, RTA_DATA(part), std::min(size, sizeof info));
    if (part->rta_type == kCgroupId) memcpy(&cgroup, RTA_DATA(part), std::min(size, sizeof cgroup));
  }
  const uint32_t* peer = socket->id.idiag_dst;
  const Address address =
      socket->idiag_family == AF_INET ? Address{0, 0, htonl(0xffff), peer[0]} : Address{peer[0], peer[1], peer[2], peer[3]};
  const uint64_t fields[kFields] = {
      socket->idiag_state,
      ntohs(socket->id.idiag_sport),
      task->places.try_emplace(address, task->places.size()).first->second,
      ntohs(socket->id.idiag_dport),
      cgroup,
      socket->idiag_uid,
      socket->idiag_inode,
      socket->idiag_rqueue,
      info.tcpi_retransmits,
      info.tcpi_last_data_sent,
      info.tcpi_last_data_recv,
      info.tcpi_last_ack_recv,
      info.tcpi_data_segs_out,
      info.tcpi_data_segs_in,
  };
  task->numbers.insert(task->numbers.end(), fields, fields + kFields);
}

// Returns errno, as does `take` for each socket.
// Each request makes the kernel walk its whole table. Only this older kind lists IPv4 and IPv6 in one walk.
template <typename Take>
int Ask(int descriptor, uint32_t states, Take take) {
  struct {
    nlmsghdr header;
    inet_diag_req body;
  } request = {};
  request.header.nlmsg_len = sizeof request;
  request.header.nlmsg_type = TCPDIAG_GETSOCK;
  request.header.nlmsg_flags = NLM_F_REQUEST | NLM_F_DUMP;
  request.body.idiag_ext = 1 << (INET_DIAG_INFO - 1);
  request.body.idiag_states = states;
  if (send(descriptor, &request, sizeof request, 0) < 0) return errno;
  alignas(nlmsghdr) char buffer[32768];
  for (;;) {
    int left = recv(descriptor, buffer, sizeof buffer, 0);
    if (left < 0 && errno == EINTR) continue;
    if (left <= 0) return left == 0 ? EIO : errno;
    for (auto* header = reinterpret_cast<nlmsghdr*>(buffer); NLMSG_OK(header, left); header = NLMSG_NEXT(header, left)) {
      // Both begin with an error code, which is negative or 0.
      if (header->nlmsg_type == NLMSG_DONE || header->nlmsg_type == NLMSG_ERROR)
        return header->nlmsg_len < NLMSG_LENGTH(sizeof(int)) ? 0 : -*static_cast<int*>(NLMSG_DATA(header));
      if (header->nlmsg_len < NLMSG_LENGTH(sizeof(inet_diag_msg))) continue;
      if (const int error = take(header)) return error;
    }
  }
}

template <typename Take>
int Dump(uint32_t states, Take take) {
  const int descriptor = socket(AF_NETLINK, SOCK_RAW | SOCK_CLOEXEC, NETLINK_SOCK_DIAG);
  if (descriptor < 0) return errno;
  const int error = Ask(descriptor, states, take);
  close(descriptor);
  return error;
}

void ExecuteListing(napi_env, void* data) {
  Listing* task = static_cast<Listing*>(data);
  task->error = Dump(kStates, [task](nlmsghdr* header) {
    if (task->numbers.size() / kFields >= task->count_max) return E2BIG;
    AddSocket(task, header);
    return 0;
  });
}

// All lines have the number 0, and end after the inode. /proc prints the words of an address as they are in memory.
std::string LineOf(const inet_diag_msg& socket) {
  const uint32_t* words = socket.id.idiag_src;
  char address[33];
  snprintf(address, sizeof address, "%08X%08X%08X%08X", words[0], words[1], words[2], words[3]);
  const int digits = socket.idiag_family == AF_INET ? 8 : 32;
  char line[160];
  snprintf(line, sizeof line, "0: %.*s:%04X %0*d:0000 0A 00000000:%08X 00:00000000 00000000 %u 0 %u \n", digits, address,
           ntohs(socket.id.idiag_sport), digits, 0, socket.idiag_rqueue, socket.idiag_uid, socket.idiag_inode);
  return line;
}

napi_value ListenerLines(napi_env env, napi_callback_info) {
  std::string ipv4;
  std::string ipv6;
  const int error = Dump(kListening, [&](nlmsghdr* header) {
    const auto* socket = static_cast<inet_diag_msg*>(NLMSG_DATA(header));
    (socket->idiag_family == AF_INET ? ipv4 : ipv6) += LineOf(*socket);
    return 0;
  });
  napi_value text = nullptr;
  if (error == 0) napi_create_string_latin1(env, (ipv4 + ipv6).c_str(), NAPI_AUTO_LENGTH, &text);
  return text;
}

// Returns the family of the address, or AF_UNSPEC.
int ReadEnd(napi_env env, const napi_value* arguments, uint32_t* address, uint16_t* port) {
  char text[INET6_ADDRSTRLEN] = {};
  uint32_t number = 0;
  napi_get_value_string_latin1(env, arguments[0], text, sizeof text, nullptr);
  napi_get_value_uint32(env, arguments[1], &number);
  *port = htons(number);
  const int family = strchr(text, ':') == nullptr ? AF_INET : AF_INET6;
  return inet_pton(family, text, address) == 1 ? family : AF_UNSPEC;
}

napi_value SocketUser(napi_env env, napi_callback_info info) {
  size_t count = 4;
  napi_value arguments[4];
  napi_get_cb_info(env, info, &count, arguments, nullptr, nullptr);
  struct {
    nlmsghdr header;
    inet_diag_req body;
  } request = {};
  inet_diag_sockid& id = request.body.id;
  const int family = ReadEnd(env, arguments, id.idiag_src, &id.idiag_sport);
  if (family == AF_UNSPEC || family != ReadEnd(env, arguments + 2, id.idiag_dst, &id.idiag_dport)) return nullptr;
  request.header.nlmsg_len = sizeof request;
  request.header.nlmsg_type = TCPDIAG_GETSOCK;
  request.header.nlmsg_flags = NLM_F_REQUEST;
  request.body.idiag_family = family;
  id.idiag_cookie[0] = id.idiag_cookie[1] = INET_DIAG_NOCOOKIE;
  const int descriptor = socket(AF_NETLINK, SOCK_RAW | SOCK_CLOEXEC, NETLINK_SOCK_DIAG);
  if (descriptor < 0) return nullptr;
  struct {
    nlmsghdr header;
    inet_diag_msg body;
  } answer = {};
  // The kernel has answered when `send` returns.
  const bool is_found = send(descriptor, &request, sizeof request, 0) >= 0 &&
                        recv(descriptor, &answer, sizeof answer, MSG_DONTWAIT) == sizeof answer &&
                        answer.header.nlmsg_type == TCPDIAG_GETSOCK;
  close(descriptor);
  // A kernel without tcp_diag gives the same error as one without the socket.
  if (!is_found) return nullptr;
  napi_value user;
  // Without a connection, the kernel answers with the listener of the port.
  if (answer.body.idiag_inode == 0 || answer.body.id.idiag_dport != id.idiag_dport) napi_get_null(env, &user);
  else napi_create_uint32(env, answer.body.idiag_uid, &user);
  return user;
}

void Drop(napi_env env, Listing* task) {
  if (task->done != nullptr) napi_delete_reference(env, task->done);
  if (task->work != nullptr) napi_delete_async_work(env, task->work);
  delete task;
}

// Four words for each address, in the order of their places. Most belong to clients, whose text nobody needs.
std::vector<uint32_t> WordsOf(const Listing& task) {
  std::vector<uint32_t> words(4 * task.places.size());
  for (const auto& [address, place] : task.places)
    for (size_t at = 0; at < 4; at++) words[4 * place + at] = ntohl(address[at]);
  return words;
}

template <typename T>
bool CopyOut(napi_env env, const std::vector<T>& values, napi_typedarray_type type, napi_value* array) {
  void* bytes = nullptr;
  napi_value buffer;
  if (napi_create_arraybuffer(env, values.size() * sizeof(T), &bytes, &buffer) != napi_ok) return false;
  std::copy(values.begin(), values.end(), static_cast<T*>(bytes));
  return napi_create_typedarray(env, type, values.size(), buffer, 0, array) == napi_ok;
}

void CompleteListing(napi_env env, napi_status status, void* data) {
  Listing* task = static_cast<Listing*>(data);
  napi_value done;
  napi_value receiver;
  napi_value arguments[3];
  if (status != napi_ok) task->error = ECANCELED;
  if (task->error == 0 && !(CopyOut(env, task->numbers, napi_float64_array, &arguments[1]) &&
                            CopyOut(env, WordsOf(*task), napi_uint32_array, &arguments[2])))
    task->error = ENOMEM;
  const size_t count = task->error == 0 ? 3 : 1;
  napi_get_reference_value(env, task->done, &done);
  napi_get_undefined(env, &receiver);
  napi_create_int32(env, task->error, &arguments[0]);
  Drop(env, task);
  napi_call_function(env, receiver, done, count, arguments, nullptr);
}

napi_value ListSockets(napi_env env, napi_callback_info info) {
  size_t count = 2;
  napi_value arguments[2];
  napi_get_cb_info(env, info, &count, arguments, nullptr, nullptr);
  Listing* task = new Listing;
  napi_valuetype last = napi_undefined;
  if (count == 2) napi_typeof(env, arguments[1], &last);
  if (last != napi_function || napi_get_value_uint32(env, arguments[0], &task->count_max) != napi_ok) {
    delete task;
    napi_throw_type_error(env, nullptr, "listSockets(countMax, done)");
    return nullptr;
  }
  napi_value name;
  if (napi_create_string_utf8(env, "listSockets", NAPI_AUTO_LENGTH, &name) != napi_ok ||
      napi_create_reference(env, arguments[1], 1, &task->done) != napi_ok ||
      napi_create_async_work(env, nullptr, name, ExecuteListing, CompleteListing, task, &task->work) != napi_ok ||
      napi_queue_async_work(env, task->work) != napi_ok) {
    Drop(env, task);
    napi_throw_error(env, nullptr, "listSockets: the task could not be started");
  }
  return nullptr;
}

}  // namespace

void AddSockets(napi_env env, napi_value exports) {
  AddFunction(env, exports, "listSockets", ListSockets);
  AddFunction(env, exports, "listenerLines", ListenerLines);
  AddFunction(env, exports, "socketUser", SocketUser);
}

#else

void AddSockets(napi_env, napi_value) {}

#endif
