/**
 * The Lua actions for passwords and external authentication. The script is constant, and gets users' values
 * only in variables. An action sets `req.verdict` to 200 as its last step, so an error refuses the request.
 */

/** Further cookies in the answer of an authentication service are dropped. */
export const maxAuthCookies = 6;

/** The system's crypt() lacks Apache's variant of MD5-crypt, which is the default of `htpasswd`. */
const apacheMd5 = String.raw`
local alphabet = './0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz'

local function apache_md5(txn, password, salt)
  local function md5(text) return txn.c:digest(text, 'md5') end
  local filler = md5(password .. salt .. password):rep(#password // 16 + 1):sub(1, #password)
  local text, bits = password .. '$apr1$' .. salt .. filler, #password
  while bits > 0 do
    text, bits = text .. (bits % 2 == 1 and '\0' or password:sub(1, 1)), bits // 2
  end
  local sum = md5(text)
  for round = 0, 999 do
    local middle = (round % 3 > 0 and salt or '') .. (round % 7 > 0 and password or '')
    sum = md5(round % 2 == 1 and password .. middle .. sum or sum .. middle .. password)
  end
  local hash = '$apr1$' .. salt .. '$'
  for _, group in ipairs({ {1, 7, 13}, {2, 8, 14}, {3, 9, 15}, {4, 10, 16}, {5, 11, 6}, {12} }) do
    local value = 0
    for _, at in ipairs(group) do value = value * 256 + sum:byte(at) end
    for _ = 0, #group do
      hash, value = hash .. alphabet:sub(value % 64 + 1, value % 64 + 1), value // 64
    end
  end
  return hash
end
`;

/**
 * Hashing blocks a thread. So the right password is remembered, and the wrong ones for one list of users get
 * a fifth of each second.
 */
const passwords = `
local remembered, spent, second = {}, {}, 0

local function fits(txn, list, hash, password)
  local salt = hash:match('^%$apr1%$([^$]*)')
  if salt then return apache_md5(txn, password, salt) == hash end
  if hash:sub(1, 5) == '{SHA}' then return txn.c:base64(txn.c:digest(password, 'sha1')) == hash:sub(6) end
  local result = txn.f:http_auth(list)
  return result == 1 or result == true
end

core.register_action('password', { 'http-req' }, function(txn, list)
  local hash, password = txn:get_var('req.hash'), txn.f:http_auth_pass()
  if not hash or not password or #password > 256 then return txn:set_var('req.verdict', 401) end
  local digest = assert(txn.c:digest(hash .. password, 'sha256'))
  if remembered[hash] ~= digest then
    if second ~= core.now().sec then spent, second = {}, core.now().sec end
    if (spent[list] or 0) > 0.2 then return txn:set_var('req.verdict', 429) end
    local start = os.clock()
    if not fits(txn, list, hash, password) then
      spent[list] = (spent[list] or 0) + os.clock() - start
      return txn:set_var('req.verdict', 401)
    end
    remembered[hash] = digest
  end
  txn:set_var('req.verdict', 200)
end, 1)
`;

/** The action connects only to HAProxy's own frontend `auth`, which chooses the pod. */
const external = String.raw`
local function question(txn, backend)
  local host, uri, method = txn.f:req_fhdr('host'), txn.f:pathq(), txn.f:method()
  local own = {
    ['host'] = txn:get_var('req.auth_host'), ['x-trivet-backend'] = backend, ['connection'] = 'close',
    ['x-original-url'] = txn:get_var('txn.scheme') .. '://' .. host .. uri,
    ['x-original-uri'] = uri, ['x-forwarded-uri'] = uri, ['x-auth-request-redirect'] = uri,
    ['x-original-method'] = method, ['x-forwarded-method'] = method, ['x-forwarded-host'] = host,
    ['content-length'] = false, ['transfer-encoding'] = false, ['expect'] = false, ['upgrade'] = false,
  }
  local lines = { txn:get_var('req.auth_line') .. ' HTTP/1.1' }
  for name, value in pairs(own) do
    if value then lines[#lines + 1] = name .. ': ' .. value end
  end
  for name, values in pairs(txn.http:req_get_headers()) do
    if own[name] == nil and not name:find('_') then
      for at = 0, #values do lines[#lines + 1] = name .. ': ' .. values[at] end
    end
  end
  return table.concat(lines, '\r\n') .. '\r\n\r\n'
end

local function read_answer(socket)
  local status, headers = tonumber((socket:receive('*l') or ''):match('^HTTP/%S+ (%d+)') or ''), {}
  while status do
    local line = socket:receive('*l')
    if not line then return nil end
    if line == '' and status < 200 then return read_answer(socket) end
    if line == '' then return status, headers end
    local name, value = line:match('^([^:]+): *(.*)')
    headers[#headers + 1] = { name = name:lower(), value = value }
  end
end

-- Many applications read Remote_User as Remote-User.
local function spelling(name) return (name:gsub('%W', '-')) end

local function copied_names(txn)
  local names = {}
  for name in (txn:get_var('req.auth_headers') or ''):gmatch('[^:]+') do names[spelling(name)] = true end
  return names
end

local function forget_identity(txn)
  local copied = copied_names(txn)
  for name in pairs(txn.http:req_get_headers()) do
    if copied[spelling(name)] then txn.http:req_del_header(name) end
  end
end

core.register_action('anonymous', { 'http-req' }, function(txn)
  forget_identity(txn)
  txn:set_var('req.verdict', 200)
end)

core.register_action('ask', { 'http-req' }, function(txn, address, backend)
  local socket, status, headers = core.tcp()
  socket:settimeout(30)
  if socket:connect(address) and socket:send(question(txn, backend)) then
    status, headers = read_answer(socket)
  end
  socket:close()
  if not status then return end
  forget_identity(txn)
  local copied, cookies = copied_names(txn), 0
  for _, header in ipairs(headers) do
    if copied[spelling(header.name)] then txn.http:req_add_header(header.name, header.value) end
    if header.name == 'www-authenticate' and status == 401 then txn:set_var('txn.challenge', header.value) end
    if header.name == 'set-cookie' and cookies < ${maxAuthCookies} then
      txn:set_var('txn.cookie' .. cookies, header.value)
      cookies = cookies + 1
    end
  end
  txn:set_var('req.verdict', status < 300 and 200 or status)
end, 2)
`;

export const authScript = apacheMd5 + passwords + external;
